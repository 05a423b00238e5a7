using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Runs;

/// <summary>The phases of a local run after its last fault.</summary>
internal sealed class FinalChecks(NodeCluster cluster, RunMonitor monitor, Progress progress)
{
    /// <summary>Runs the final reads once all replicas are in sync, and records it if they never are.</summary>
    public async Task ReadBackAsync(Func<Task> read, CancellationToken token)
    {
        progress.Say("all faults healed; waiting until all replicas are in sync");
        bool isHealed = await WaitUntilHealedAsync(token);
        await read();

        // The final reads may have uncovered corruption.
        if (isHealed)
            await WaitUntilHealedAsync(token);
    }

    /// <summary>Stops the brokers, and records the result of <c>broker log verify</c>.</summary>
    public async Task CompareReplicasAsync()
    {
        progress.Say("comparing the replicas");
        await cluster.StopAsync();
        foreach (Node node in cluster.All)
            Observer.RecordExits(node, monitor);
        (int code, string output) = await Tool.TryAsync(
            cluster.Executable[0],
            [.. cluster.Executable.Skip(1), "log", "verify", .. cluster.Nodes.Select(node => node.Data)]);
        string last = output.Trim().Split('\n')[^1];
        monitor.Record(
            Operation.Nemesis, OperationType.Info, Functions.Verify, new Told(last), code == 0 ? null : output.Trim());
    }

    private async Task<bool> WaitUntilHealedAsync(CancellationToken token)
    {
        string? missing = await cluster.FindMissingAsync(token);
        if (missing is not null)
            monitor.ReportUnhealed(missing);
        return missing is null;
    }
}
