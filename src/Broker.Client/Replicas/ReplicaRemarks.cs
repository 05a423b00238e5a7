namespace Broker.Client.Replicas;

/// <summary>What is out of the ordinary with a replica, in words.</summary>
public static class ReplicaRemarks
{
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
