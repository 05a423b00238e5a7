using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Queues.Services;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Timing;

namespace Broker.Server.Queues.Routing;

/// <summary>A session as a queue's consumer: it attaches to the leaders and follows changes. Thread-safe.</summary>
/// <param name="held">Null with timed locks, which can be settled through any broker.</param>
internal sealed class RoutedMember(Guid id, IHeldRecords? held, LeaderCalls leaders, CallerAccess access)
{
    /// <summary>An ordinary consumer waits no longer for a leader. Its receives reach that one later.</summary>
    private static readonly TimeSpan OrdinaryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>A refusal is retried for this long, because a consumer's release follows its disposal.</summary>
    private static readonly TimeSpan ReleaseDelay = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly List<BrokerId> _leaders = [];
    private readonly Dictionary<BrokerId, Task> _discards = [];

    /// <summary>By partition, the leader that knows that the session is alive.</summary>
    private readonly Dictionary<(string Group, PartitionId Id), (BrokerId Broker, Term Epoch)> _claimed = [];
    private bool _isClosed;

    /// <summary>Set it and <see cref="Traits"/> only before the first receive.</summary>
    public Guid Id { get; set; } = id;

    public ConsumerTraits Traits { get; set; }

    public int Priority { get; set; }

    public bool HasSessionLocks => held is not null;

    public bool HasRecords => held is { IsEmpty: false };

    /// <summary>It holds a record that may crash its consumer, and must get no other until that is settled.</summary>
    public bool IsIsolating { get; set; }

    /// <summary>A partition whose next record the session can get only while it holds no other; or -1.</summary>
    public int AwaitedPartition { get; set; } = -1;

    /// <summary>A receive from all partitions. Without limits, it only attaches.</summary>
    public ReceiveCall Receive(Destination topic, string group) =>
        new(access.Authorized, topic.Id, ReadPosition.All(topic.Partitions), group, Id, HasSessionLocks)
        {
            Owner = topic.Owner,
            Traits = Traits,
            Priority = Priority,
        };

    /// <inheritdoc cref="ICallerSession.AttachAsync"/>
    public Task<RouteError?> AttachAsync(Destination topic, string group)
    {
        ReceiveCall call = Receive(topic, group);
        bool needsAll = Traits.HasFlag(ConsumerTraits.Exclusive) || topic.Owner is not null;
        Retries retries = leaders.Retries(access.Caller.Timeout);
        return retries.RunAsync(AttemptAsync, error => error?.Code == SoleConsumers.Refused
            ? retries.Elapsed < ReleaseDelay
            : error is not null && call.MayRepeat(new(0, error.Code)) && leaders.Exists(call));

        async Task<RouteError?> AttemptAsync()
        {
            Task<RouteError?>[] calls = [.. leaders.Split(call).Select(each => AttachAsync(each.Leader, each.Call))];
            if (!needsAll && Waiting.AllAsync(calls) is { IsCompleted: false } done)
                await done.WithinAsync(OrdinaryTimeout, leaders.Deadlines.Time, CancellationToken.None);
            RouteError? error = null;
            foreach (Task<RouteError?> each in calls.Where(each => needsAll || each.IsCompleted))
                error = await each is { } failure && error?.Code != SoleConsumers.Refused ? failure : error;
            return needsAll || error?.Code == SoleConsumers.Refused ? error : null;
        }
    }

    public DetachCall Detach(Destination topic, string group) =>
        new(access.Authorized, topic.Id, ReadPosition.All(topic.Partitions), group, Id) { Owner = topic.Owner };

    /// <summary>Completes when the session holds no record.</summary>
    public Task WhenIdle() => held?.WhenEmpty() ?? Task.CompletedTask;

    /// <summary>Completes when the records of the last cancelled receive at a leader have been sent back.</summary>
    public Task WhenDiscarded(BrokerId leader)
    {
        lock (_gate)
            return _discards.GetValueOrDefault(leader, Task.CompletedTask);
    }

    public void AddDiscard(BrokerId leader, Task discarded)
    {
        lock (_gate)
            _discards[leader] = discarded;
    }

    public void AddLeader(BrokerId leader)
    {
        lock (_gate)
        {
            if (HasSessionLocks && !_leaders.Contains(leader))
                _leaders.Add(leader);
        }
    }

    public void Received(ReceiveCall call, int index, BrokerId leader, ReadOnlySpan<IncomingRecord> records)
    {
        held?.Add(records);
        if (held is null || call.Owner is not null)
            return;
        (string group, PartitionId partition) = (call.Group, new(call.Topic, index));
        lock (_gate)
        {
            if (!_claimed.ContainsKey((group, partition)))
                _claimed[(group, partition)] = (leader, LeaderOf(partition).Epoch);
        }

        leaders.Watch.Add(this, leaders);
    }

    /// <summary>Lists the session's records to each leader that has changed since the last call.</summary>
    public void ClaimLocks()
    {
        List<(string, PartitionId, BrokerId)>? changed = null;
        lock (_gate)
        {
            foreach (((string group, PartitionId at), (BrokerId, Term) known) in _claimed)
            {
                if (LeaderOf(at) is var leader && (leader == known || leader.Broker == BrokerId.None))
                    continue;
                _claimed[(group, at)] = leader;
                AddLeader(leader.Broker);
                (changed ??= []).Add((group, at, leader.Broker));
            }
        }

        foreach ((string group, PartitionId at, BrokerId leader) in changed ?? [])
            _ = ClaimAsync(group, at, leader);
    }

    /// <summary>Needs no retry: if a call is lost, so is its lane, and that releases the locks too.</summary>
    public void ReleaseAll()
    {
        BrokerId[] brokers;
        lock (_gate)
            brokers = [.. _leaders];
        foreach (BrokerId broker in brokers)
            _ = leaders.CallAsync(broker, new ReleaseLocksCall(access.Authorized, Id));
    }

    public void Close()
    {
        lock (_gate)
            _isClosed = true;
        leaders.Watch.Remove(this);
        ReleaseAll();
    }

    private async Task<RouteError?> AttachAsync(BrokerId leader, ReceiveCall call)
    {
        if (leader != BrokerId.None)
            AddLeader(leader);
        using RoutedResult result = await leaders.CallAsync(leader, call);
        return Array.Find(result.Parts, static part => part.Error != ErrorCode.None)?.Failure;
    }

    private (BrokerId Broker, Term Epoch) LeaderOf(PartitionId partition) =>
        leaders.Cluster.Image.FindTopic(partition.Topic) is { } topic
        && leaders.Cluster.LeaderOf(topic, partition.Index) is var found
            ? (found.Leader, found.Epoch)
            : (BrokerId.None, default);

    private async Task ClaimAsync(string group, PartitionId at, BrokerId leader)
    {
        List<Acknowledgement> all = Acknowledger.RangesOf(
            held!.OffsetsIn(at.Index).Select(offset => new Receipt(at.Topic, at.Index, offset, Id)), Settlement.Renew);
        var call = new ClaimLocksCall(access.Authorized, at.Topic, [new(at.Index, 0)], group, Id, all);
        using RoutedResult result = await leaders.CallAsync(leader, call);
        lock (_gate)
        {
            if (result.Parts[0].Error != ErrorCode.None)
                _claimed[(group, at)] = (BrokerId.None, default);
            if (!_isClosed)
                return;
        }

        // The claim may have followed the session's release.
        ReleaseAll();
    }
}
