using System.Collections.Immutable;
using Broker.Chaos.Faults;
using Broker.Chaos.Faults.Processes;
using Broker.Chaos.Faults.Storage;

namespace Broker.Chaos.Harness.Soak;

/// <summary>The faults and settings that a soak run adds to the production profile.</summary>
internal static class SoakCluster
{
    /// <summary>This broker is never restarted or drained, so that a slow leak shows in it.</summary>
    public const int LongLived = 1;

    public static ImmutableArray<string> Faults { get; } =
        ["kill", "restart", "wipe", "pause", "isolate", "halves", "one-way", "store-outage", "client-kill"];

    public static IReadOnlyDictionary<string, string> Settings { get; } = new Dictionary<string, string>
    {
        ["balancer.delay.ms"] = "3000",
        ["remote.log.upload.interval.ms"] = "5000",
        ["remote.log.manager.task.interval.ms"] = "5000",

        // A sole consumer is replaced only by a leader that lasts this long, and faults are a few seconds apart.
        ["group.share.record.lock.duration.ms"] = "6000",

        // Two minutes. The random operator restores points of up to one.
        ["backup.retained.points"] = "40",
    };

    public static bool EndsProcess(Fault fault) => fault is Kill or Restart or Wipe;
}
