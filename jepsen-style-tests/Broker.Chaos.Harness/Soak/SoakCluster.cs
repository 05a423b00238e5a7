using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Faults.Processes;
using Broker.Chaos.Faults.Storage;

namespace Broker.Chaos.Harness.Soak;

/// <summary>The brokers of a soak run, and the faults that they get.</summary>
internal static class SoakCluster
{
    /// <summary>One more than the replication factor, so that the balancer can move replicas.</summary>
    public const int Brokers = 4;

    /// <summary>This broker is never restarted or drained, so that a slow leak shows in it.</summary>
    public const int LongLived = 1;

    public const long MemoryLimit = 512 << 20;

    public static ImmutableArray<string> Faults { get; } =
        ["kill", "restart", "wipe", "pause", "isolate", "halves", "one-way", "store-outage", "client-kill"];

    /// <summary>The settings that release 0.1.0-level8 has too.</summary>
    public static IReadOnlyDictionary<string, string> Settings { get; } = new Dictionary<string, string>
    {
        // The default, which other chaos runs lower.
        ["log.segment.bytes"] = $"{1 << 30}",

        // At this load, a journal of the default size would still be filling at the end, like a leak.
        ["log.journal.bytes"] = $"{4 << 20}",
        ["log.scrub.interval.ms"] = "30000",
        ["log.retention.check.interval.ms"] = "2000",
    };

    /// <summary>Sets the heap limit that a broker has in a container of <see cref="MemoryLimit"/>.</summary>
    public static void LimitMemory(Node node) => node.Wrap(["env", $"DOTNET_GCHeapHardLimit={MemoryLimit / 4 * 3:X}"]);

    /// <summary>Adds the settings that release 0.1.0-level8 would refuse. They apply from the next start.</summary>
    public static void AddNewSettings(NodeCluster cluster, TieredStore store)
    {
        foreach (Node node in cluster.Nodes)
        {
            node.AddSettings(new Dictionary<string, string>
            {
                ["schema.registry.bind"] = $"{node.Addresses.SchemaRegistry}",
                ["balancer.delay.ms"] = "3000",
                ["remote.log.upload.interval.ms"] = "5000",
                ["remote.log.manager.task.interval.ms"] = "5000",
                ["backup.interval.ms"] = "30000",
            });
        }

        cluster.EnableAmqp();
        store.Attach(cluster);
    }

    public static bool EndsProcess(Fault fault) => fault is Kill or Restart or Wipe;
}
