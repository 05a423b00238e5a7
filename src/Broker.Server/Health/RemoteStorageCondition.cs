using Broker.Metadata;

namespace Broker.Server.Health;

/// <summary>Reports a broker without remote storage in a cluster that has tiered topics.</summary>
internal static class RemoteStorageCondition
{
    public static void Register(HealthConditions health, bool hasStore, Func<ClusterImage> image) => health.Add(
        "remote_storage_missing",
        Severity.Failure,
        () => hasStore || !image().Topics.Values.Any(topic => topic.Settings.IsTiered)
            ? null
            : "The cluster has tiered topics, but this broker has no remote storage, so it can neither upload their "
                + "records nor read evicted ones. Set remote.storage.url as on the other brokers and restart it.",
        (now, _) => from topic in now.Topics.Values where topic.Settings.IsTiered select Affected.Of(now, topic));
}
