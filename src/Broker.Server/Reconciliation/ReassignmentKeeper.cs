using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Microsoft.Extensions.Logging;
using Members = Broker.Raft.Configuration;

namespace Broker.Server.Reconciliation;

/// <summary>
/// Drives the groups that this broker leads to their reassignment targets, and reports each completion. Every step
/// depends only on the group's log and the image, so any leader can continue after any other. Each round starts with a
/// metadata barrier: a replica that leads in the same term before and after it acts on a target that no other broker
/// has completed or replaced.
/// </summary>
internal sealed class ReassignmentKeeper(
    BrokerId self,
    ReplicaHost host,
    MetadataWatch watch,
    ControllerRoute route,
    int mostFilling,
    RaftTimings timings,
    BlockedMoves blocked,
    TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>The partitions whose last step returned <see cref="ChangeAnswer.NotConnected"/>.</summary>
    private readonly HashSet<PartitionId> _awaitingLinks = [];

    /// <summary>When each moving partition was first seen without a leader.</summary>
    private Dictionary<PartitionId, long> _leaderlessSince = [];

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            long seen = watch.Topology;
            if (await LookAsync(cancellation))
                await Task.Delay(Pause, time, cancellation);
            else
                await watch.UntilAsync(_ => watch.Topology != seen, Timeout.InfiniteTimeSpan, cancellation);
        }
    }

    /// <summary>Runs one round. Returns false if no reassignment involves this broker.</summary>
    private async Task<bool> LookAsync(CancellationToken cancellation)
    {
        PartitionId[] moving = [.. Moving(watch.Image)];
        Led[] led = [.. LedOf(moving)];
        Dictionary<PartitionId, MoveObstacle> obstacles = FindLeaderless(moving, watch.Image);
        if (led.Length == 0)
        {
            _awaitingLinks.Clear();
            blocked.Set(obstacles);
        }

        if (led.Length == 0 || !await watch.BarrierAsync(Patience, cancellation))
            return moving.Length > 0;

        ClusterImage image = watch.Image;
        Dictionary<PartitionId, MoveFollowers> followers = await ReadFollowersAsync(led, image, cancellation);
        _awaitingLinks.Clear();
        int room = mostFilling - followers.Values.Count(each => each.IsCopying);
        var reached = ImmutableArray.CreateBuilder<FinishedMove>();
        foreach (Led group in led)
        {
            PartitionId id = group.Replica.Id;
            if (image.FindPartition(id) is not { Reassignment: { } move } partition)
                continue;

            MoveFollowers? seen = followers.GetValueOrDefault(id);
            if (seen?.Obstacle is { } obstacle)
                obstacles[id] = obstacle;
            if (!MoveStep.IsReached(group.Replica.Status, partition))
                room -= await StepAsync(group, partition, image, seen, room, cancellation);
            else if (await IsStillLedAsync(group, cancellation))
                reached.Add(new FinishedMove(id.Topic, id.Index, move.At));
        }

        blocked.Set(obstacles);
        if (reached.Count > 0)
            await TellAsync(reached.ToImmutable(), image, cancellation);
        return true;
    }

    private IEnumerable<PartitionId> Moving(ClusterImage image)
    {
        if (image.Totals.Reassignments == 0)
            yield break;

        foreach (TopicImage topic in image.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Count; i++)
            {
                if (topic.Partitions[i] is { Reassignment: not null } partition && partition.Replicas.Contains(self))
                    yield return new PartitionId(topic.Id, i);
            }
        }
    }

    private IEnumerable<Led> LedOf(PartitionId[] moving)
    {
        foreach (PartitionId id in moving)
        {
            if (host.Find(id) is { Status: { IsLeaderReady: true } status } replica)
                yield return new Led(replica, status.Term);
        }
    }

    // One replica reports each partition: its last leader, or the first live replica if that one is down.
    private Dictionary<PartitionId, MoveObstacle> FindLeaderless(PartitionId[] moving, ClusterImage image)
    {
        Dictionary<PartitionId, long> since = [];
        Dictionary<PartitionId, MoveObstacle> obstacles = [];
        foreach (PartitionId id in moving)
        {
            if (host.Find(id)?.Status.Leader != BrokerId.None || image.FindPartition(id) is not { } partition
                || partition.Replicas.Prepend(partition.Leader).FirstOrDefault(image.IsAlive, self) != self)
                continue;

            since[id] = _leaderlessSince.GetValueOrDefault(id, time.GetTimestamp());
            BrokerId down = partition.Replicas.FirstOrDefault(replica => !image.IsAlive(replica), BrokerId.None);
            if (time.GetElapsedTime(since[id]) >= timings.BrokerSession)
                obstacles[id] = new MoveObstacle(MoveObstacleKind.NoQuorum, down);
        }

        _leaderlessSince = since;
        return obstacles;
    }

    // Skips the groups that have yet to add their learners, of which thousands may be queued.
    private async Task<Dictionary<PartitionId, MoveFollowers>> ReadFollowersAsync(
        Led[] led, ClusterImage image, CancellationToken cancellation)
    {
        Dictionary<PartitionId, MoveFollowers> followers = [];
        foreach ((Replica replica, _) in led)
        {
            if (image.FindPartition(replica.Id) is { } partition && replica.Status.Configuration is { } members
                && (!members.Learners.IsEmpty || partition.Target.All(members.IsVoter))
                && await replica.ViewAsync(cancellation) is { Status: { IsLeader: true, Configuration: { } now } } view)
            {
                followers[replica.Id] = new MoveFollowers(
                    now, partition, image, view.Followers, timings.ElectionMin, timings.BrokerSession)
                {
                    AwaitsLinks = _awaitingLinks.Contains(replica.Id),
                };
            }
        }

        return followers;
    }

    /// <summary>
    /// Returns the number of copy slots that the step took: 1 if learners start copying, otherwise 0.
    /// </summary>
    private async Task<int> StepAsync(
        Led group, PartitionImage partition, ClusterImage image, MoveFollowers? followers, int room,
        CancellationToken cancellation)
    {
        if (group.Replica.Status.Configuration is not { } now)
            return 0;

        Members next = MoveStep.Next(now, partition);
        bool begins = MoveStep.IsFilling(next, image) && followers is not { IsCopying: true };
        bool switches = !next.Voters.Equals(now.Voters);
        if ((begins && room <= 0) || (switches && followers is not { WouldLoseQuorum: false }))
            return 0;

        ChangeAnswer answer = await group.Replica.ChangeConfigurationAsync(next, group.Term, cancellation);
        if (answer == ChangeAnswer.NotConnected)
            _awaitingLinks.Add(group.Replica.Id);
        if (answer != ChangeAnswer.Begun)
            return 0;

        ReconciliationLog.MembersAsked(logger, group.Replica.Id, next);
        return begins ? 1 : 0;
    }

    // A deposed leader has a committed configuration too. One that still leads after it has seen the target has the
    // latest: any change by another leader came before that target.
    private static async Task<bool> IsStillLedAsync(Led group, CancellationToken cancellation) =>
        await group.Replica.ReadIndexAsync(cancellation) && group.Replica.Status.Term == group.Term;

    private async Task TellAsync(
        ImmutableArray<FinishedMove> reached, ClusterImage image, CancellationToken cancellation)
    {
        ControllerReply? reply = await route.AskAsync(new FinishReassignments(reached), Patience, cancellation);
        if (reply is not { Status: ControllerStatus.Done })
            return;
        foreach (FinishedMove move in reached)
        {
            var id = new PartitionId(move.Topic, move.Partition);
            if (image.FindPartition(id) is { } partition)
                ReconciliationLog.Moved(logger, id, MoveStep.TargetOf(partition).Voters);
        }
    }

    private readonly record struct Led(Replica Replica, Term Term);
}
