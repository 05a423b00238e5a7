using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Harness.Drills;

/// <summary><c>scripts/chaos power-cut proof</c></summary>
internal sealed class PowerProofDrill() : PowerCutDrill("proof", "Check that a cut loses exactly the unflushed data")
{
    private static readonly string Kept = string.Concat(Enumerable.Repeat("flushed ", 4096));
    private static readonly string Lost = string.Concat(Enumerable.Repeat("pending ", 4096));

    protected override async Task<string> PlayAsync(ParseResult parsed, string folder, CancellationToken token)
    {
        string root = Path.Combine(folder, "disk");
        LoopDisk disk = await LoopDisk.CreateAsync(root, FormatOf(parsed, 512));
        string[] flushed = [At("flushed"), At("appended"), At("old-name")];
        Array.ForEach(flushed, file => File.WriteAllText(file, Kept));
        await Tool.RunAsync("sync", [.. flushed, root]);
        await File.AppendAllTextAsync(At("appended"), Lost, token);
        await File.WriteAllTextAsync(At("written"), Lost, token);
        File.Move(At("old-name"), At("new-name"));
        await disk.LosePowerAsync();

        (string What, bool Holds)[] results =
        [
            ("a flushed file is intact", Read("flushed") == Kept),
            ("a flushed prefix is intact", Read("appended").StartsWith(Kept, StringComparison.Ordinal)),
            ("bytes appended without a flush are gone", !Read("appended").Contains(Lost, StringComparison.Ordinal)),
            ("a file without a flush is gone or empty", Read("written").Length == 0),
            ("a rename without a flush of the folder is undone", Read("old-name") == Kept),
        ];
        await disk.UnmountAsync();
        Array.ForEach(results, result => Progress.Say($"{(result.Holds ? "yes" : "NO ")}  {result.What}"));
        return results.All(result => result.Holds)
            ? "the cut lost exactly the unflushed data"
            : throw new ClusterException("a cut of this file system does not behave like a power loss");

        string At(string name) => Path.Combine(root, name);

        string Read(string name) => File.Exists(At(name)) ? File.ReadAllText(At(name)) : "";
    }
}
