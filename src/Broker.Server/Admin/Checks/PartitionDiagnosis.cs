using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Server.Controller;
using Broker.Server.Services;

namespace Broker.Server.Admin.Checks;

/// <summary>Finds a partition's problems in the metadata and in the reports of its replicas.</summary>
internal sealed class PartitionDiagnosis
{
    private readonly SurveyedPartition _partition;
    private readonly BrokerId _leader;
    private readonly Term _epoch;
    private readonly List<BrokerId> _replicas = [], _inSync = [], _offline = [];
    private readonly ReplicaReport[] _reports;

    public PartitionDiagnosis(IClusterView cluster, SurveyedPartition partition, IEnumerable<ReplicaReport> reports)
    {
        (_partition, _reports) = (partition, [.. reports]);
        var listing = PartitionListing.Of(cluster, partition.Topic, partition.Index, electedLeadersOnly: true);
        listing.FillReplicas(_replicas, _inSync, _offline);
        Leader = _reports.Where(each => each.IsLeader).MaxBy(each => each.Term);

        // The metadata can name a former leader, so the replicas take precedence.
        bool isOffline = _reports.Length > 0 && _reports.All(each => each.Leader == BrokerId.None);
        (_leader, _epoch) = (isOffline ? BrokerId.None : listing.Leader.Leader, listing.Leader.Epoch);
    }

    /// <summary>The report of the leader with the highest term; null if no leader responded.</summary>
    public ReplicaReport? Leader { get; }

    public bool IsLeaderless => _leader == BrokerId.None;

    public bool HasProblem => IsLeaderless || NotInSync.Any() || Faulty.Any() || RetentionWaitsFor is not null;

    /// <summary>The ISR in the metadata can be stale, so the leader and the replica itself must agree.</summary>
    public IEnumerable<BrokerId> ConfirmedInSync => _reports.Where(each => !each.IsFaulty).Select(each => each.Broker)
        .Except(Followers.Where(each => !each.IsInSync).Select(each => each.Broker)).Intersect(_inSync);

    private IEnumerable<FollowerReport> Followers => Leader?.Followers ?? [];

    private IEnumerable<BrokerId> NotInSync => _replicas.Except(_inSync);

    private IEnumerable<ReplicaReport> Faulty => _reports.Where(each => each.IsFaulty);

    private BrokerId? RetentionWaitsFor => Leader?.HeldBackBy == BrokerId.None ? null : Leader?.HeldBackBy;

    private (string State, string Cause, string Remedy) WorstProblem =>
        IsLeaderless ? ("leaderless", "has no leader", "start or reconnect a majority of its replicas")
        : Faulty.Any(replica => replica.IsQuarantined)
            ? ("quarantined", "has a quarantined replica", "wait for it to be re-replicated, and check its disk")
        : NotInSync.Any()
            ? ("underReplicated", $"is not in sync on broker {string.Join(", ", NotInSync)}",
                _offline.Count > 0 ? "start the brokers that are down" : "check their load, disk and network")
        : RetentionWaitsFor is not null ? ("behind", "has a lagging follower", "check its load, disk and network")
        : ("storageFull", "has a replica that cannot write", "free disk space, or lower the topic's retention");

    /// <param name="hosts">The brokers that can be given replicas.</param>
    /// <param name="disks">A broker without a report is assumed to have disk space.</param>
    public PartitionFinding Describe(BrokerId[] hosts, IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        var lags = Followers.ToDictionary(each => each.Broker.Value, each => Leader!.LastIndex - each.Match);
        string? obstacle = _offline.Count == 0 ? null : FindRebuildObstacle([.. hosts.Except(_replicas)], disks);
        string[] details = [.. Details(lags, obstacle)];
        (string state, string cause, string remedy) = WorstProblem;
        return new PartitionFinding
        {
            Name = _partition.Name,
            State = state,
            Problem = new(
                FindingSeverity.Error, string.Join("; ", details.Prepend($"{_partition.Name} {cause}")), remedy,
                Condition: IsLeaderless ? ClusterFindings.OfflineCondition : ClusterFindings.DegradedCondition),
            Details = details,
            Leader = _leader,
            LeaderEpoch = _epoch.Value,
            Replicas = _replicas,
            InSync = _inSync,
            Offline = _offline,
            Lags = lags,
            Faulty = [.. Faulty],
            RebuildObstacle = obstacle,
            RetentionWaitsFor = RetentionWaitsFor,
        };
    }

    private static IEnumerable<string> FaultsOf(ReplicaReport replica)
    {
        if (replica.IsCorrupt)
            yield return "corrupt: will be reopened and re-replicated";
        if (replica.NeedsSnapshot)
            yield return "installing a snapshot";
        if (replica is { Abstains: true, IsCorrupt: false })
            yield return "abstains until caught up";
        if (replica.IsStorageFull)
            yield return "out of disk space, or writes fail: see the broker's log";
    }

    private IEnumerable<string> Details(Dictionary<int, long> lags, string? obstacle)
    {
        foreach (BrokerId broker in NotInSync.Where(each => lags.GetValueOrDefault(each.Value) > 0))
            yield return $"{broker} lags by {CountText.Of(lags[broker.Value], "entry", "entries")}";
        foreach (ReplicaReport replica in Faulty)
            yield return $"{replica.Broker}: {string.Join(", ", FaultsOf(replica))}";
        if (obstacle is not null)
            yield return obstacle;
        if (IsLeaderless && Faulty.Any(each => each is { Abstains: true, IsCorrupt: false, NeedsSnapshot: false }))
            yield return "after a power loss or a torn tail, an election may need all replicas online";
        if (RetentionWaitsFor is { } follower)
            yield return $"retention waits for {follower}";
    }

    private string? FindRebuildObstacle(BrokerId[] spare, IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        var id = new PartitionId(_partition.Topic.Id, _partition.Index);
        long size = disks.Values.Select(disk => disk.Replicas.GetValueOrDefault(id)).DefaultIfEmpty().Max();
        return Leader is not null && _offline.All(Leader.Learners.Contains)
                ? "a reassignment is waiting for the brokers that are down: start them, or cancel it"
            : 2 * _offline.Count >= _replicas.Count ? "a majority of the replicas is down: restart one of them"
            : spare.Length == 0 ? "no other broker can host a replica: start one"
            : spare.All(broker => disks.GetValueOrDefault(broker)?.Room <= size + (size / 10))
                ? $"no other broker has disk space for {ByteText.Of(size)}: free some, or add a broker"
            : null;
    }
}
