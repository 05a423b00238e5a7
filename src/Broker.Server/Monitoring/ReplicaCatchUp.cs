using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Server.Monitoring;

/// <summary>
/// Tracks the replicas that a broker started with until each has caught up and counts towards its majority. The ISR
/// alone cannot show this: it keeps a restarted replica for <c>replica.lag.time.max.ms</c>, however much it missed.
/// A replica that has caught up is not checked again, so the stop of another broker changes nothing.
/// </summary>
/// <param name="read">Returns the state of this broker's replica, or null while it is not running.</param>
internal sealed class ReplicaCatchUp(
    IClusterView cluster, Func<PartitionId, CancellationToken, Task<ReplicaCatchUp.Reading?>> read, TimeProvider time)
{
    /// <summary>
    /// Under load a follower never reaches the current commit index, so reaching one that is at most this old counts as
    /// caught up.
    /// </summary>
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan WaitForBrokers = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WaitForElection = TimeSpan.FromSeconds(30);

    /// <summary>Checks of many replicas would otherwise take the CPU time that these need to catch up.</summary>
    private const int ReadsPerMillisecond = 20;

    private List<Tracked>? _tracked;
    private volatile HashSet<PartitionId> _pending = [];

    /// <summary>Whether the broker serves without a metadata leader, so that the image's ISRs cannot change.</summary>
    public Func<bool> IsWithoutQuorum { get; init; } = () => false;

    /// <summary>The replicas that held up readiness at the last check. Any thread.</summary>
    public int Pending => _pending.Count;

    /// <inheritdoc cref="Pending"/>
    public IEnumerable<PartitionId> PendingReplicas => _pending;

    /// <summary>No further check is needed. An offline partition stays tracked although it is not pending.</summary>
    public bool IsComplete => _tracked is [];

    /// <summary>The time until the next check. It does not count towards <see cref="MaxLag"/>.</summary>
    public TimeSpan Pause => TimeSpan.FromMilliseconds(
        Math.Clamp((_tracked?.Count ?? 0) / ReadsPerMillisecond, Pending > 0 ? 100 : 500, 1000));

    /// <summary><see cref="Pending"/> without some distinct replicas. Any thread.</summary>
    public int PendingExcept(IEnumerable<PartitionId> excluded)
    {
        HashSet<PartitionId> pending = _pending;
        return pending.Count - excluded.Count(pending.Contains);
    }

    /// <param name="hasMetadataLeader">False on an isolated broker, to which every partition looks offline.</param>
    public async Task CheckAsync(bool hasMetadataLeader, CancellationToken cancellation)
    {
        if (_tracked is null)
        {
            _tracked = [.. Assigned()];
            _pending = [.. _tracked.Select(replica => replica.Id)];
        }

        Task<Reading?>[] readings = [.. _tracked.Select(each => read(each.Id, cancellation))];
        List<Tracked> remaining = [];
        foreach ((Tracked replica, Task<Reading?> pending) in _tracked.Zip(readings))
        {
            Reading? reading = await pending;
            if (cluster.Image.FindTopic(replica.Id.Topic) is not { } topic)
                continue;

            PartitionImage partition = topic.Partitions[replica.Id.Index];
            if (!IsNeeded(partition, reading) || HasCaughtUp(replica, partition, reading))
                continue;

            remaining.Add(replica);
            if (!cluster.IsOffline(topic, replica.Id.Index))
                (replica.OfflineSince, replica.IsExempt) = (null, false);
            else if (hasMetadataLeader || IsWithoutQuorum())
                replica.IsExempt |= HasWaitedForLeader(replica, partition);
        }

        _tracked = remaining;
        _pending = [.. remaining.Where(replica => !replica.IsExempt).Select(replica => replica.Id)];
    }

    private IEnumerable<Tracked> Assigned() =>
        from topic in cluster.Image.Topics.Values
        from index in Enumerable.Range(0, topic.Partitions.Count)
        where topic.Partitions[index].Replicas.Contains(cluster.Self)
        select new Tracked(new PartitionId(topic.Id, index));

    // No majority depends on a learner that a reassignment is still adding.
    private bool IsNeeded(PartitionImage partition, Reading? reading) =>
        partition.Original.Contains(cluster.Self) || reading?.Status.Configuration?.IsVoter(cluster.Self) == true;

    private bool HasCaughtUp(Tracked replica, PartitionImage partition, Reading? reading)
    {
        if (reading is not { Status: { Abstains: false, MustReopen: false, LacksState: false } status })
            return false;
        if (reading.Value.Progress is not { } progress)
            return status.IsLeaderReady;

        if (replica.Target is not { } target || time.GetElapsedTime(target.SetAt) > MaxLag + Pause)
            replica.Target = target = (progress.LeaderCommit, time.GetTimestamp());
        return progress.Persisted >= target.Index && (partition.InSync.Contains(cluster.Self) || IsWithoutQuorum());
    }

    // Waiting for ever would deadlock a cold start that starts the next broker only after this one is ready.
    private bool HasWaitedForLeader(Tracked replica, PartitionImage partition)
    {
        bool canElect = partition.Replicas.Length > 1 && partition.Replicas.All(cluster.IsAlive);
        replica.OfflineSince ??= time.GetTimestamp();
        return time.GetElapsedTime(replica.OfflineSince.Value) >= (canElect ? WaitForElection : WaitForBrokers);
    }

    /// <param name="Progress">Null unless the replica is a follower with an entry of the current term.</param>
    internal readonly record struct Reading(ReplicaStatus Status, CatchUpProgress? Progress);

    private sealed class Tracked(PartitionId id)
    {
        public PartitionId Id => id;

        public (LogIndex Index, long SetAt)? Target { get; set; }

        public long? OfflineSince { get; set; }

        public bool IsExempt { get; set; }
    }
}
