using Broker.Protocol;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Moving;
using Broker.Server.Groups.State;
using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups.Consumer;

// A group's state is only in the table, and one round runs at a time. A round starts from the table and appends its
// records, and the next round waits until those are applied or can no longer commit. So nothing is ever rolled back,
// and a burst of heartbeats costs only a few writes.

/// <summary>
/// The consumer protocol groups and streams groups of one coordinator. An empty group has no entry here. Every call
/// must hold the coordinator's lock.
/// </summary>
/// <param name="append">
/// Appends records atomically. Reports the outcome and then, possibly later, that the write can no longer commit. Both
/// callbacks run under the lock.
/// </param>
/// <param name="due">Called without the lock when a group's timer fires.</param>
/// <param name="becameClassic">Called for a group that has members and now uses the classic protocol.</param>
internal sealed partial class ConsumerGroups(
    GroupTable table,
    GroupResources resources,
    TopicWatch topics,
    Action<IReadOnlyList<GroupRecord>, Action<ErrorCode>, Action> append,
    Action<LiveConsumerGroup> due,
    Action<string> becameClassic)
{
    /// <summary>The limit per round, so that its records fit in one batch.</summary>
    private const int AsksAtOnce = 200;

    private readonly SortedDictionary<string, LiveConsumerGroup> _groups = new(StringComparer.Ordinal);
    private readonly long _epoch = resources.Time.GetTimestamp();

    private TimeSpan Now => resources.Time.GetElapsedTime(_epoch);

    /// <summary>Whether the group has members or pending heartbeats.</summary>
    public bool IsLive(string id) => _groups.ContainsKey(id);

    /// <summary>The streams groups that have members.</summary>
    public ConsumerGroup[] StreamsGroups() =>
    [
        .. _groups.Keys.Select(table.ConsumerOf).OfType<ConsumerGroup>()
            .Where(group => group is { Topology: not null, Members.IsEmpty: false }),
    ];

    /// <summary>Starts a term, in which every stored member has a full session timeout.</summary>
    public void Begin()
    {
        foreach (string id in table.Ids)
        {
            if (table.ConsumerOf(id) is { Members.IsEmpty: false })
                Settle(Get(id));
        }
    }

    public void End()
    {
        foreach (LiveConsumerGroup live in _groups.Values)
        {
            Disarm(live);
            Refuse(live, ErrorCode.NotCoordinator);
        }

        _groups.Clear();
    }

    /// <summary>Queues a heartbeat. Completes when the state in the response is durable.</summary>
    /// <param name="moved">The converted state of a classic group that this heartbeat upgrades.</param>
    public Task<HeartbeatResult> AskAsync(string id, HeartbeatArgs ask, ConsumerGroup? moved = null)
    {
        var answer = new TaskCompletionSource<HeartbeatResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        LiveConsumerGroup live = Get(id);
        live.Moved = moved ?? live.Moved;
        live.Waiting.Enqueue((ask, answer.SetResult));
        Settle(live);
        return answer.Task;
    }

    /// <summary>Removes the members that have timed out. Ignores the timer of a group that was dropped.</summary>
    public void Expire(LiveConsumerGroup live)
    {
        if (_groups.GetValueOrDefault(live.Id) != live)
            return;

        Disarm(live);
        if (!live.IsWriting && live.Sessions.Lost(Now) is { Count: > 0 } lost)
            Decide(live, lost);
        Settle(live);
    }

    private LiveConsumerGroup Get(string id)
    {
        if (!_groups.TryGetValue(id, out LiveConsumerGroup? live))
        {
            _groups.Add(id, live = new LiveConsumerGroup(id, SessionTimeoutOf(id), due));
            if (table.ConsumerOf(id) is { } group)
                live.Sessions.Follow(group, Now);
        }

        return live;
    }

    /// <summary>Runs after each call: processes the queued heartbeats, and sets the group's timer.</summary>
    private void Settle(LiveConsumerGroup live)
    {
        while (!live.IsWriting && live.Waiting.Count > 0)
        {
            // The group has become classic. The clients retry, and reach it in its new form.
            if (live.Moved is null && IsClassic(live.Id))
                Refuse(live, ErrorCode.CoordinatorNotAvailable);
            else
                Decide(live, []);
        }

        if (live.IsStuck)
            Refuse(live, ErrorCode.CoordinatorNotAvailable);

        if (!live.IsWriting && table.ConsumerOf(live.Id) is null or { Members.IsEmpty: true })
        {
            Disarm(live);
            _groups.Remove(live.Id);
            if (IsClassic(live.Id))
                becameClassic(live.Id);
            return;
        }

        // No timer during a write: the round may contain the heartbeat of a member that looks overdue.
        TimeSpan next = live.IsWriting ? Sessions.Never : live.Sessions.Next;
        if (next == (live.ArmedFor ?? Sessions.Never))
            return;

        Disarm(live);
        if (next == Sessions.Never)
            return;
        live.ArmedFor = next;
        resources.Deadlines.Add(live, resources.Deadlines.After(next > Now ? next - Now : TimeSpan.Zero));
    }

    private void Decide(LiveConsumerGroup live, IReadOnlyList<string> lost)
    {
        var asks = new List<(HeartbeatArgs Ask, Action<HeartbeatResult> Answer)>();
        while (asks.Count < AsksAtOnce && live.Waiting.TryDequeue(out (HeartbeatArgs, Action<HeartbeatResult>) next))
            asks.Add(next);

        KnownTopics known = topics.Current;
        ConsumerGroup before = table.ConsumerOf(live.Id) ?? new ConsumerGroup(live.Id);
        if (live.Access.Update(before, asks.Select(each => each.Ask)))
            live.Seen = null;
        (ConsumerGroup after, IReadOnlyList<HeartbeatResult> answers) = Round.Decide(
            live.Moved ?? before,
            lost,
            [.. asks.Select(each => each.Ask)],
            known,
            areTopicsNew: !ReferenceEquals(known.Shapes, live.Seen),
            resources.Groups.Consumers,
            PolicyOf(live, before),
            live.Access,
            live.Seen);
        live.Moved = null;
        GroupRecord[] records = RecordsOf(before, after);
        void Tell(ErrorCode error)
        {
            if (error == ErrorCode.None)
                live.Seen = known.Shapes;
            else
                live.Sessions.Bear(lost, Now + resources.Groups.Consumers.HeartbeatInterval);
            if (error == ErrorCode.None && records.Length > 0)
                resources.Events.Changed(before, after, lost);
            live.Sessions.Timeout = SessionTimeoutOf(live.Id);
            live.Sessions.Follow(table.ConsumerOf(live.Id) ?? new ConsumerGroup(live.Id), Now);
            for (int i = 0; i < asks.Count; i++)
                asks[i].Answer(Told(live, asks[i].Ask, answers[i], error));
        }

        if (records.Length == 0)
            Tell(ErrorCode.None);
        else
            Write(live, records, Tell);
    }

    private StreamsPolicy PolicyOf(LiveConsumerGroup live, ConsumerGroup group)
    {
        var options = resources.Groups.Streams.For(live.Id, resources.Image());
        if (group.Members.IsEmpty)
            live.DelayEnd = Now + options.InitialRebalanceDelay;
        return new StreamsPolicy(options.MaxSize, options.StandbyReplicas, IsDelayed: Now < live.DelayEnd);
    }

    private TimeSpan SessionTimeoutOf(string id) => table.ConsumerOf(id)?.Topology is null
        ? resources.Groups.Consumers.For(id, resources.Image()).SessionTimeout
        : resources.Groups.Streams.For(id, resources.Image()).SessionTimeout;

    private bool IsClassic(string id) => table.MetadataOf(id) is { Metadata.Members.Count: > 0 };

    private GroupRecord[] RecordsOf(ConsumerGroup before, ConsumerGroup after)
    {
        long now = resources.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (GroupMigration.IsClassic(after))
        {
            // The heartbeat that would have upgraded the group was rejected.
            if (before.Members.IsEmpty)
                return [];
            if (resources.Groups.Consumers.CanDowngrade)
            {
                return
                [
                    .. Changes.Between(before, new ConsumerGroup(after.Id)),
                    new GroupMetadataRecord(after.Id, new StoredGroup(GroupMigration.ToClassic(after), now)),
                ];
            }
        }

        GroupRecord[] changes =
            [.. Changes.Between(before, after.Epoch == before.Epoch ? after : after with { Since = now })];
        return changes.Length > 0 && table.MetadataOf(after.Id) is not null
            ? [new GroupMetadataRecord(after.Id, null), .. changes]
            : changes;
    }

    private void Write(LiveConsumerGroup live, GroupRecord[] records, Action<ErrorCode> tell)
    {
        live.IsWriting = true;
        append(
            records,
            error =>
            {
                live.IsStuck = error != ErrorCode.None;
                tell(error);
                if (live.IsStuck)
                    Refuse(live, error);
            },
            () =>
            {
                live.IsWriting = live.IsStuck = false;
                if (_groups.GetValueOrDefault(live.Id) == live)
                    Settle(live);
            });
    }

    /// <summary>Builds the response. It repeats the assignment until the member reports owning exactly that.</summary>
    private HeartbeatResult Told(
        LiveConsumerGroup live, HeartbeatArgs ask, HeartbeatResult answer, ErrorCode error)
    {
        if (error != ErrorCode.None)
            return HeartbeatResult.Refuse(error, ask.MemberId);
        if (answer.Error != ErrorCode.None)
            return answer;

        live.Sessions.Heard(ask.MemberId, ask.Owned, Now);
        ConsumerGroup? group = table.ConsumerOf(live.Id);

        // The member may be losing partitions or tasks that it has received, but not reported yet.
        bool isKnown = !ask.IsFull && answer.Assigned?.Equals(live.Sessions.OwnedBy(ask.MemberId)) == true
            && group?.Members.GetValueOrDefault(ask.MemberId)?.Current.State != MemberState.Revoking;
        if (ask.Streams is not null && !ask.IsLeave && group is { Topology: not null })
        {
            isKnown &= ask.Epoch == answer.Epoch;
            answer = answer with { Group = group };
        }

        return isKnown ? answer with { Assigned = null } : answer;
    }

    private void Refuse(LiveConsumerGroup live, ErrorCode error)
    {
        while (live.Waiting.TryDequeue(out (HeartbeatArgs Ask, Action<HeartbeatResult> Answer) next))
        {
            // The member is alive, and the failure is not its fault, so its session is renewed.
            live.Sessions.Heard(next.Ask.MemberId, null, Now);
            next.Answer(HeartbeatResult.Refuse(error, next.Ask.MemberId));
        }
    }

    private void Disarm(LiveConsumerGroup live)
    {
        if (live.ArmedFor is not null)
            resources.Deadlines.Remove(live);
        live.ArmedFor = null;
    }
}
