using Broker.Metadata;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Health;

namespace Broker.Server.Monitoring;

/// <summary>Reports hard limits on the rate while they keep replicas from catching up.</summary>
internal static class CatchUpLimits
{
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(30);

    public static void Register(HealthConditions health, ReplicaHost host)
    {
        health.AddOwn("catching_up", Severity.Note, () => Describe(
            Settings.CatchUpBytes.Key, host.CatchUpLimitedFor));
        health.AddOwn("catching_up", Severity.Note, () => Describe(
            $"{ReplicationThrottles.LeaderRate} or {ReplicationThrottles.FollowerRate}", host.Quota.LimitedFor));
    }

    private static string? Describe(string setting, TimeSpan limitedFor) => limitedFor < WarnAfter
        ? null
        : $"{setting} has limited the copying to new or lagging replicas for {(long)limitedFor.TotalSeconds} s. They "
            + "cannot catch up while producers write faster than that. If their lag grows, raise it, or remove it.";
}
