using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: AssemblyFixture(typeof(SharedCluster))]
[assembly: Parallelization(Mode = ParallelMode.None)]

namespace Broker.Interop.Tests.Cluster;

/// <summary>
/// The cluster of all tests that break nothing. They share it, and each has topics of its own. It starts on first use.
/// </summary>
public sealed class SharedCluster : IAsyncDisposable
{
    private readonly Lazy<Task<ProcessCluster>> _cluster = new(() => Task.Run(StartAsync));
    private int _topics;

    internal ProcessCluster Running => _cluster.Value.GetAwaiter().GetResult();

    public string Bootstrap => Running.Bootstrap;

    /// <summary>A topic name that no other test has.</summary>
    public string NewName(string kind) => $"{kind}-{Interlocked.Increment(ref _topics)}";

    /// <summary>Each broker stands in a rack of its own, and consumers that name one read there.</summary>
    internal static string RackOf(int broker) => $"rack-{broker}";

    public async ValueTask DisposeAsync()
    {
        ScriptProcesses.EndAll();
        if (_cluster is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await Running.DisposeAsync();
    }

    // Many groups are made here, and none of them waits for others that might come.
    private static Task<ProcessCluster> StartAsync() => ProcessCluster.StartAsync(configure: broker =>
    {
        broker["group.initial.rebalance.delay.ms"] = 300;
        broker["broker.rack"] = RackOf((int)broker["broker.id"]!);
        broker["replica.selector"] = "rack";

        // These tests expect stable leaders, also while their clients starve the brokers of CPU.
        broker["raft.election.min.ms"] = 2000;
        broker["raft.election.max.ms"] = 4000;
        broker["leader.rebalance.delay.ms"] = 3_600_000;
    });
}
