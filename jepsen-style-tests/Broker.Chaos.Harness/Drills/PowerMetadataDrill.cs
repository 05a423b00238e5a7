using System.Buffers.Binary;
using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Harness.Drills;

/// <summary>
/// <c>scripts/chaos power-cut metadata</c>: three nodes of DotNext's engine commit entries until the cut.
/// </summary>
internal sealed class PowerMetadataDrill : PowerCutDrill
{
    /// <summary>A checkpoint has a version, the commit index and the last index, after which nothing counts.</summary>
    private const int LastIndexAt = sizeof(int) + sizeof(long);

    private static readonly string Benchmarks =
        Path.Combine(Tree.Root, "tests", "Broker.Benchmarks", "bin", "Release", "net10.0", "Broker.Benchmarks.dll");

    private readonly Option<int> _rounds;

    private readonly Option<bool> _plain = new("--plain")
    {
        Description = "Use the library's own log, which acknowledges before it flushes, for comparison",
    };

    public PowerMetadataDrill()
        : base("metadata", "Cut the power of the metadata log; a majority must hold every acknowledged entry")
    {
        _rounds = AddNumber("--rounds", 10, "The number of cuts");
        Options.Add(_plain);
    }

    protected override async Task<string> PlayAsync(ParseResult parsed, string folder, CancellationToken token)
    {
        string mode = parsed.GetValue(_plain) ? "plain" : "flushed";
        int losses = 0;
        for (int round = 1; round <= parsed.GetValue(_rounds); round++)
        {
            string root = Path.Combine(folder, $"disk-{round}");
            LoopDisk disk = await LoopDisk.CreateAsync(root, FormatOf(parsed, 512));
            long acked = await CountUntilCutAsync(disk, root, mode, token);
            await disk.RestorePowerAsync();
            long[] ends =
            [
                .. Enumerable.Range(0, 3).Select(node => BinaryPrimitives.ReadInt64LittleEndian(
                    File.ReadAllBytes(Path.Combine(root, $"node-{node}", "checkpoint")).AsSpan(LastIndexAt))).Order(),
            ];
            await disk.UnmountAsync();
            Progress.Say($"round {round}: {acked} acknowledged, the logs end at {string.Join(", ", ends)}");
            losses += ends[1] < acked ? 1 : 0;
        }

        string result = $"{mode}: {losses} of {parsed.GetValue(_rounds)} power cuts lost acknowledged entries";
        return losses == 0 || parsed.GetValue(_plain) ? result : throw new ClusterException(result);
    }

    private static async Task<long> CountUntilCutAsync(LoopDisk disk, string root, string mode, CancellationToken token)
    {
        string log = $"{root}.log";
        await File.WriteAllTextAsync(log, "", token);
        using (LaunchedProcess counter = new(["dotnet", Benchmarks, "engine", "count", mode, root], log))
        {
            await Deadline.UntilAsync(
                "50 acknowledged entries",
                TimeSpan.FromMinutes(2),
                () => counter.IsRunning
                    ? Task.FromResult(Acked() >= 50)
                    : throw new ClusterException($"the engine exited; {LaunchedProcess.Tail(log)}"),
                token);
            await Task.Delay(Random.Shared.Next(200, 1500), token);
            disk.CutPower();
            await Task.Delay(300, token);
        }

        return Acked();

        long Acked() => File.ReadLines(log).Select(line => long.TryParse(line, out long index) ? index : 0)
            .DefaultIfEmpty().Max();
    }
}
