using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Reconciliation;

/// <summary>
/// Starts and stops local replicas to match the image, whenever topics or partitions change. Runs one pass at a time,
/// and retries failures. While nothing has failed, a pass looks only at the topics that changed.
/// </summary>
internal sealed class ReplicaReconciler(
    BrokerId self,
    MetadataWatch watch,
    ILocalReplicas replicas,
    HostedPartitions partitions,
    Func<ClusterImage, TopicConfigDefaults> defaults,
    TimeProvider time,
    ILogger logger)
{
    // Opening a log is file work: a few at a time keep the disk loops busy, more would only hold memory.
    private const int StartedAtOnce = 32;

    // At startup no client waits for the disk loops, and a long queue keeps them busy while other threads are starved.
    private const int StartedAtOnceAtStartup = 512;

    // A pass removes at least this many replicas before it lets other changes go first.
    private const int MinRemovedPerPass = 64;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly SortedSet<PartitionId> _damaged = [];
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The deleted topics whose votes have been dropped.</summary>
    private ImmutableDictionary<TopicId, long>? _forgotten;

    /// <summary>The image whose replicas are exactly those that run and are on disk; null after a failure.</summary>
    private ClusterImage? _matched;

    /// <summary>The <see cref="MetadataWatch.Topology"/> at the start of this pass.</summary>
    private long _seen;

    /// <summary>Whether this pass has left removals to the next one, which then starts without a pause.</summary>
    private bool _hasPostponed;

    /// <summary>Completes after the first pass in which all assigned replicas have started.</summary>
    public Task Settled => _settled.Task;

    /// <summary>Gets an image's index before replicas are created or removed by it. False postpones that.</summary>
    public Func<long, Task<bool>> BeforeChanging { get; init; } = _ => Task.FromResult(true);

    public ReplicaQuarantine Quarantine { get; } = new(time);

    private bool HasDamaged
    {
        get
        {
            lock (_gate)
                return _damaged.Count > 0;
        }
    }

    /// <summary>
    /// Any thread; never blocks. Restarts a replica, which truncates a corrupt log so that it can be re-replicated, or
    /// activates a stored snapshot.
    /// </summary>
    public void Reopen(PartitionId id)
    {
        lock (_gate)
            _damaged.Add(id);
        watch.Nudge();
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            (_seen, _hasPostponed) = (watch.Topology, false);
            (ClusterImage image, IReadOnlySet<TopicId>? changed) = watch.TakeChanges();
            bool needsFullPass = _matched is null || HasDamaged || Quarantine.Current().Length > 0;
            bool done = await ReconcileAsync(image, needsFullPass ? null : changed, cancellation);
            _matched = done ? image : null;
            replicas.CompleteStartup();
            if (done)
                _settled.TrySetResult();
            if (done)
            {
                await watch.UntilAsync(
                    _ => watch.Topology != _seen || HasDamaged, Quarantine.NextAttempt, cancellation);
            }
            else if (!_hasPostponed)
                await Task.Delay(RetryPause, time, cancellation);
        }
    }

    /// <param name="topics">Null for all.</param>
    private async Task<bool> ReconcileAsync(
        ClusterImage image, IReadOnlySet<TopicId>? topics, CancellationToken cancellation)
    {
        bool closed = topics is not null || await CloseForReopeningAsync(image);
        IReadOnlySet<PartitionId> running = topics?.SelectMany(RunningOf).ToHashSet() ?? partitions.Ids();
        IEnumerable<PartitionId> here = topics is null ? replicas.OnDisk().Concat(running) : running;
        ReplicaPlan plan = ReplicaPlan.Make(image, self, defaults(image), running, here, topics);
        foreach (ReplicaAssignment kept in plan.Keep)
        {
            partitions.Update(kept.Id, kept.Settings, kept.Queue);
            partitions.Find(kept.Id)?.Replica.RequireEpoch(kept.FirstEpoch);
        }

        if (plan is not { Start: [], Delete: [], Remove: [], SetAside: [] }
            && !await BeforeChanging(image.Index).OrCancelledAsync(cancellation))
        {
            return false;
        }

        bool done = await RemoveAsync(plan, running) && closed;
        if (done && !ReferenceEquals(image.DeletedTopics, _forgotten))
        {
            if (topics is null)
                replicas.ForgetTopics(image.DeletedTopics.ContainsKey);
            else
                replicas.Forget([.. topics.Where(image.DeletedTopics.ContainsKey).SelectMany(PartitionsOf)]);
            _forgotten = image.DeletedTopics;
        }

        Quarantine.Retain(id => image.FindPartition(id)?.Replicas.Contains(self) == true);
        ReplicaAssignment[] due = [.. plan.Start.Where(each => Quarantine.TryBeginOpening(each.Id))];
        return await StartAsync(due, cancellation) && done;
    }

    private IEnumerable<PartitionId> PartitionsOf(TopicId topic) =>
        Enumerable.Range(0, _matched!.FindTopic(topic)?.Partitions.Count ?? 0)
            .Select(index => new PartitionId(topic, index));

    private IEnumerable<PartitionId> RunningOf(TopicId topic) =>
        PartitionsOf(topic).Where(id => partitions.Find(id) is not null);

    // A closed replica is assigned but not running, so the same pass starts it again.
    private async Task<bool> CloseForReopeningAsync(ClusterImage image)
    {
        PartitionId[] damaged;
        lock (_gate)
        {
            damaged = [.. _damaged];
            _damaged.Clear();
        }

        foreach (PartitionId id in damaged.Where(id => !Quarantine.IsClosed(id)))
            ReconciliationLog.Reopening(logger, id);

        IEnumerable<PartitionId> outdated =
            from each in partitions.All()
            where (each.IsRestoring && !image.TopicRestores.ContainsKey(each.Id.Topic))
                || (!each.Gaps.All.SequenceEqual(image.GapsOf(each.Id).All) && image.FindPartition(each.Id) is not null)
            select each.Id;
        bool done = true;
        foreach (PartitionId id in damaged.Union(outdated))
        {
            partitions.Remove(id);
            try
            {
                await replicas.StopAsync(id);
            }
            catch (Storage.StorageException failure)
            {
                ReconciliationLog.RemovalFailed(logger, id, failure);
                done = false;
            }
        }

        return done;
    }

    private async Task<bool> RemoveAsync(ReplicaPlan plan, IReadOnlySet<PartitionId> running)
    {
        bool done = true;
        HashSet<PartitionId> unlisted = [.. plan.SetAside], moved = [.. plan.Remove];

        // The next pass reads all replicas, so a large broker removes more before it.
        int minimum = Math.Max(MinRemovedPerPass, watch.Image.Totals.Placements.ReplicasOn(self) / 100);
        int removed = 0;
        foreach (PartitionId id in plan.Delete.Concat(plan.Remove).Concat(plan.SetAside))
        {
            _hasPostponed = done && removed >= minimum && (plan.Start.Count > 0 || watch.Topology != _seen);
            if (_hasPostponed)
                break;

            removed++;
            try
            {
                if (running.Contains(id))
                {
                    partitions.Remove(id);
                    await replicas.StopAsync(id);
                }

                await ClearAsync(id, unlisted.Contains(id), moved.Contains(id));
            }
            catch (Exception failure)
                when (failure is IOException or Storage.StorageException and not Storage.FlushFailedException)
            {
                ReconciliationLog.RemovalFailed(logger, id, failure);
                done = false;
            }
        }

        if (plan.Delete.Count > 0)
            ReconciliationLog.Deleted(logger, Math.Min(removed, plan.Delete.Count));
        return done && !_hasPostponed;
    }

    private async Task ClearAsync(PartitionId id, bool isUnlisted, bool hasMoved)
    {
        if (isUnlisted)
        {
            ReconciliationLog.SetAside(logger, id, await replicas.SetAsideAsync(id));
        }
        else if (hasMoved)
        {
            await replicas.RemoveAsync(id);
            ReconciliationLog.MovedAway(logger, id);
        }
        else
        {
            await replicas.DeleteAsync(id);
            ReconciliationLog.ReplicaDeleted(logger, id);
        }
    }

    private async Task<bool> StartAsync(IReadOnlyList<ReplicaAssignment> assignments, CancellationToken cancellation)
    {
        if (assignments.Count == 0)
            return true;

        long began = time.GetTimestamp();
        var room = new Turns(Settled.IsCompleted ? StartedAtOnce : StartedAtOnceAtStartup);
        var starting = new List<Task<bool>>(assignments.Count);
        foreach (ReplicaAssignment assignment in assignments)
        {
            await room.EnterAsync(cancellation);
            starting.Add(StartOneAsync(assignment, room, cancellation));
        }

        int started = 0;
        await Waiting.AllAsync(starting);
        foreach (Task<bool> one in starting)
            started += await one ? 1 : 0;
        ReconciliationLog.Started(logger, started, time.GetElapsedTime(began));

        // A quarantined replica has its own retries, and must not delay the broker's startup.
        return started == starting.Count || assignments.Select(each => each.Id).Except(partitions.Ids())
            .All(Quarantine.IsClosed);
    }

    private async Task<bool> StartOneAsync(
        ReplicaAssignment assignment, Turns room, CancellationToken cancellation)
    {
        Partition partition = partitions.Make(
            assignment.Id, assignment.Settings, assignment.Queue, assignment.Topic, assignment.IsRestoring,
            assignment.Gaps);
        try
        {
            IPartitionReplica replica = await replicas.StartAsync(assignment, partition, cancellation);
            replica.RequireEpoch(assignment.FirstEpoch);
            partition.Attach(replica);
            partitions.Add(partition);
            Quarantine.Opened(assignment.Id);
            return true;
        }
        catch (Exception failure) when (failure is IOException or Storage.StorageException)
        {
            partition.Budget.Close();
            ReconciliationLog.StartFailed(logger, assignment.Topic, assignment.Id, failure);
            return false;
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            partition.Budget.Close();
            if (!replicas.TryQuarantine(assignment.Id, failure))
                throw;
            return false;
        }
        finally
        {
            room.Leave();
        }
    }
}
