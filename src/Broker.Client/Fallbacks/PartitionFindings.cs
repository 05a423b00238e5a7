using Broker.Client.Disks;
using Broker.Client.Health;
using Broker.Client.Replicas;
using Broker.Model;

namespace Broker.Client.Fallbacks;

/// <summary>A partition's problems, from the metadata and from its replicas' own state.</summary>
internal sealed class PartitionFindings
{
    private readonly ReplicaDescription? _leader;

    /// <param name="name">The partition.</param>
    /// <param name="partition">Its metadata.</param>
    /// <param name="survey">The state of its replicas.</param>
    /// <param name="hosts">The brokers that can be given replicas.</param>
    /// <param name="disks">Needed only if a replica is down.</param>
    public PartitionFindings(
        TopicPartition name, PartitionDescription partition, ReplicaSurvey survey, BrokerId[] hosts, DiskSurvey disks)
    {
        (Name, _leader) = (name, survey.LeaderOf(name));

        // Metadata can name a former leader, so the replicas have the last word.
        bool isOffline = survey.Of(name) is { Count: > 0 } replicas && replicas.All(r => r.Leader == BrokerId.None);
        Partition = isOffline ? partition with { Leader = BrokerId.None } : partition;
        NotInSync = [.. partition.Replicas.Except(partition.InSync)];
        Faulty = [.. survey.Of(name).Where(replica => replica.IsQuarantined || replica.IsStorageFull)];
        RebuildObstacle = partition.Offline.Count == 0 ? null : FindObstacle(hosts, disks);
    }

    private TopicPartition Name { get; }

    private PartitionDescription Partition { get; }

    private List<BrokerId> NotInSync { get; }

    private List<ReplicaDescription> Faulty { get; }

    private string? RebuildObstacle { get; }

    private BrokerId? RetentionWaitsFor => _leader?.HeldBackBy == BrokerId.None ? null : _leader?.HeldBackBy;

    public bool HasProblem =>
        IsLeaderless || NotInSync.Count > 0 || Faulty.Count > 0 || RetentionWaitsFor is not null;

    private bool IsLeaderless => Partition.Leader == BrokerId.None;

    private (string State, string Cause, string Remedy) Diagnosis =>
        IsLeaderless ? ("leaderless", "has no leader", "start or reconnect a majority of its replicas")
        : Faulty.Any(replica => replica.IsQuarantined)
            ? ("quarantined", "has a quarantined replica", "wait for it to be re-replicated, and check its disk")
        : NotInSync.Count > 0
            ? ("underReplicated", $"is not in sync on broker {string.Join(", ", NotInSync)}",
                Partition.Offline.Count > 0 ? "start the brokers that are down" : "check their load, disk and network")
        : RetentionWaitsFor is not null ? ("behind", "has a lagging follower", "check its load, disk and network")
        : ("storageFull", "has a replica that cannot write", "free disk space, or lower the topic's retention");

    public PartitionHealth ToHealth() => new(
        Partition, Diagnosis.State, ToProblem(), [.. Details()],
        (_leader?.Followers ?? []).ToDictionary(each => each.Broker.Value, each => LagOf(each.Broker)!.Value))
    {
        Faulty = Faulty,
        RebuildObstacle = RebuildObstacle,
        RetentionWaitsFor = RetentionWaitsFor,
    };

    private long? LagOf(BrokerId broker) =>
        _leader?.Followers.FirstOrDefault(follower => follower.Broker == broker) is { } seen
            ? _leader.LastIndex.Value - seen.Match.Value
            : null;

    private IEnumerable<string> Details()
    {
        foreach (BrokerId broker in NotInSync.Where(broker => LagOf(broker) > 0))
            yield return $"{broker} lags by {CountText.Of(LagOf(broker)!.Value, "entry", "entries")}";
        foreach (ReplicaDescription replica in Faulty)
            yield return $"{replica.Broker}: {ReplicaRemarks.Of(replica, isLearner: false)}";
        if (RebuildObstacle is not null)
            yield return RebuildObstacle;

        // Corrupt replicas abstain too, and have their own remark.
        if (IsLeaderless && Faulty.Any(replica => replica is { Abstains: true, IsDamaged: false, BeginsAnew: false }))
            yield return "after a power loss or a torn tail, an election may need all replicas online";
        if (RetentionWaitsFor is { } follower)
            yield return $"retention waits for {follower}";
    }

    private HealthProblem ToProblem() =>
        new(HealthSeverity.Error, string.Join("; ", Details().Prepend($"{Name} {Diagnosis.Cause}")), Diagnosis.Remedy)
        {
            Partition = Name,
        };

    private string? FindObstacle(BrokerId[] hosts, DiskSurvey disks)
    {
        BrokerId[] others = [.. hosts.Except(Partition.Replicas)];
        long size = disks.SizeOf(Name);
        return _leader is not null && Partition.Offline.All(_leader.Learners.Contains)
                ? "a reassignment is waiting for the brokers that are down: start them, or cancel it"
            : 2 * Partition.Offline.Count >= Partition.Replicas.Count
                ? "a majority of the replicas is down: restart one of them"
            : others.Length == 0 ? "no other broker can host a replica: start one"
            : others.Any(broker => disks.HasRoom(broker, size)) ? null
            : $"no other broker has disk space for {ByteText.Of(size)}: free some, or add a broker";
    }
}
