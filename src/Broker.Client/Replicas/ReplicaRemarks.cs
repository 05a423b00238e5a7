namespace Broker.Client.Replicas;

/// <summary>Describes a replica's unusual conditions as human-readable text.</summary>
internal static class ReplicaRemarks
{
    /// <summary>Returns the conditions separated by commas, or an empty string if there are none.</summary>
    public static string Of(ReplicaDescription replica, bool isLearner) => string.Join(
        ", ",
        new[]
        {
            isLearner ? "learner" : "",
            replica.IsDamaged ? "corrupt: will be reopened and re-replicated" : "",
            replica.BeginsAnew ? "installing a snapshot" : "",
            replica is { Abstains: true, IsDamaged: false } ? "abstains until caught up" : "",
            replica.IsStorageFull ? "out of disk space, or writes fail: see the broker's log" : "",
            replica.IsAsleep ? "asleep" : "",
        }.Where(remark => remark.Length > 0));
}
