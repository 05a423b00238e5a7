using System.Collections.Immutable;
using System.CommandLine;
using Broker.Chaos.Clients;
using Broker.Chaos.Clients.Killing;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Harness.Failovers;
using Broker.Chaos.Network;

namespace Broker.Chaos.Harness.Commands;

/// <summary><c>scripts/chaos failover</c></summary>
internal sealed class FailoverCommand : Command
{
    private const int Nodes = 3;

    private readonly Option<int> _samples = new("--samples")
    {
        Description = "The number of measurements per fault",
        DefaultValueFactory = _ => 30,
    };

    private readonly Option<Aim[]> _missed = new("--missed")
    {
        Description = "The broker roles to target",
        DefaultValueFactory = _ => [.. Failover.Missed],
        AllowMultipleArgumentsPerToken = true,
    };

    private readonly Option<string[]> _faults = new("--faults")
    {
        Description = "The faults to inject",
        DefaultValueFactory = _ => [.. Failover.Faults],
        AllowMultipleArgumentsPerToken = true,
    };

    public FailoverCommand()
        : base(
            "failover",
            "Measure failover time when a leader or coordinator is killed, paused, isolated or stopped")
    {
        _missed.AcceptOnlyFromAmong([.. Failover.Missed.Select(aim => aim.ToString())]);
        _faults.AcceptOnlyFromAmong([.. Failover.Faults]);
        Options.Add(_samples);
        Options.Add(_missed);
        Options.Add(_faults);
        SetAction(RunAsync);
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("chaos-failover-");
        bool keepsLogs = true;
        try
        {
            await using INetwork network = Sandbox.IsThere
                ? await NamespaceNetwork.CreateAsync(Nodes)
                : await ProxyNetwork.CreateAsync(Nodes);
            await using NodeCluster cluster = new(folder.FullName, Nodes, network, [Tree.Broker]);
            MortalLibrary clients = new(new SdkLibrary(cluster.Connection));
            Console.WriteLine("longest time between two responses, in ms\n");
            Console.WriteLine("| missed | fault | client | samples | p50 | p90 | max |\n|---|---|---|---|---|---|---|");
            await new Failover(new Rig(cluster, network, clients), Print).MeasureAsync(
                parsed.GetRequiredValue(_missed),
                parsed.GetRequiredValue(_faults),
                parsed.GetRequiredValue(_samples),
                seed: 1,
                token);
            cluster.ThrowIfAnyExited();
            keepsLogs = false;
            return 0;
        }
        finally
        {
            if (keepsLogs && !token.IsCancellationRequested)
                Console.WriteLine($"logs and data are kept in {folder.FullName}");
            else
                folder.Delete(recursive: true);
        }
    }

    private static void Print(ImmutableArray<Sample> samples)
    {
        foreach (var group in samples.GroupBy(sample => (sample.Missed, sample.Fault, sample.Client)))
        {
            double[] gaps = [.. group.Select(sample => sample.Gap.TotalMilliseconds).Order()];
            Console.WriteLine(
                $"| {group.Key.Missed} | {group.Key.Fault} | {group.Key.Client} | {gaps.Length} "
                + $"| {At(gaps, 0.5):0} | {At(gaps, 0.9):0} | {gaps[^1]:0} |");
        }
    }

    /// <summary>The smallest that is not exceeded by so large a part.</summary>
    private static double At(double[] sorted, double part) => sorted[(int)Math.Ceiling(part * sorted.Length) - 1];
}
