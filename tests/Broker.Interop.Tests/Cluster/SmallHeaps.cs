using System.Text.Json.Nodes;
using Broker.Interop.Tests.Upgrades;
using Broker.Model;
using Broker.Protocol;
using Xunit;

namespace Broker.Interop.Tests.Cluster;

/// <summary>Runs three brokers under a real heap limit, and fills them with client state.</summary>
internal static class SmallHeaps
{
    public const int Partitions = 30;
    public const long HeapBytes = 128 << 20;

    public static StateKind[] Stored { get; } = [StateKind.TransactionalIds, StateKind.Producers, StateKind.Offsets];

    public static StateKind[] Members { get; } =
        [StateKind.PendingMembers, StateKind.ClassicMembers, StateKind.ConsumerMembers, StateKind.ShareMembers];

    /// <summary>The brokers do not run until <see cref="StartAsync"/>.</summary>
    public static Task<ProcessCluster> CreateAsync(Action<JsonObject>? configure = null) =>
        ProcessCluster.StartAsync(count: 0, more: 3, configure: settings =>
        {
            settings["group.initial.rebalance.delay.ms"] = 0;
            settings["group.consumer.session.timeout.ms"] = 1_800_000;
            settings["group.share.session.timeout.ms"] = 1_800_000;
            configure?.Invoke(settings);
        });

    public static async Task StartAsync(ProcessCluster cluster)
    {
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            broker.Launcher = ["env", $"DOTNET_GCHeapHardLimit=0x{HeapBytes:X}"];
            broker.Start();
        }

        await cluster.WaitUntilReadyAsync();

        // Without the limit in effect, a test would show nothing.
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            var metrics = await BrokerMetrics.ByBudgetAsync(broker, TestContext.Current.CancellationToken);
            Assert.Equal(HeapBytes, metrics["memory_limit_bytes heap"]);
        }
    }

    public static StateFlood FloodOf(IEnumerable<BrokerProcess> brokers, TopicId topic) => new(
        [.. brokers.Select(broker => HostAndPort.TryParse(broker.Client, out HostAndPort at) ? at : default)],
        topic,
        Partitions);

    /// <summary>Requires that the application that was there first can still write, commit and start.</summary>
    public static async Task UseAsync(StateFlood flood, int use)
    {
        foreach (StateKind kind in Stored)
            Assert.Equal((kind, ErrorCode.None), (kind, await flood.UseAsync(kind, use)));
    }
}
