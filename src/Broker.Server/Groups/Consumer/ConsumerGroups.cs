using Broker.Protocol;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Moving;
using Broker.Server.Groups.State;

namespace Broker.Server.Groups.Consumer;

// One round at a time: what a group is stands in the table, and nowhere else. A round decides on that, its records are
// appended, and until they are in the table or certain not to come the next one waits. So nothing has to be taken back,
// and a storm of members costs a few writes.

/// <summary>
/// The groups of the newer protocol of one coordinator. A group without members costs nothing. Under the coordinator's
/// lock, all of it.
/// </summary>
/// <param name="append">Puts records into the log, all or none. Told, under the lock, of the outcome, and then, maybe
/// later, that nothing more happens to them.</param>
/// <param name="due">A group's time has come; called without the lock.</param>
/// <param name="becameClassic">Of a group with members that speaks the classic protocol now.</param>
internal sealed partial class ConsumerGroups(
    GroupTable table,
    GroupResources resources,
    TopicWatch topics,
    Action<IReadOnlyList<GroupRecord>, Action<ErrorCode>, Action> append,
    Action<LiveConsumerGroup> due,
    Action<string> becameClassic)
{
    /// <summary>In one round, so that its records fit into one batch.</summary>
    private const int AsksAtOnce = 200;

    private readonly SortedDictionary<string, LiveConsumerGroup> _groups = new(StringComparer.Ordinal);
    private readonly long _epoch = resources.Time.GetTimestamp();

    private TimeSpan Now => resources.Time.GetElapsedTime(_epoch);

    /// <summary>It has members, or may soon have some.</summary>
    public bool IsLive(string id) => _groups.ContainsKey(id);

    /// <summary>Whoever is a member has all of its session before it.</summary>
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

    /// <summary>Answered when all that the answer says is durable.</summary>
    /// <param name="moved">A classic group that moves to the newer protocol with this.</param>
    public Task<HeartbeatAnswer> AskAsync(string id, HeartbeatAsk ask, ConsumerGroup? moved = null)
    {
        var answer = new TaskCompletionSource<HeartbeatAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        LiveConsumerGroup live = Get(id);
        live.Moved = moved ?? live.Moved;
        live.Waiting.Enqueue((ask, answer.SetResult));
        Settle(live);
        return answer.Task;
    }

    /// <summary>Its time has come; nothing if it is another's by now.</summary>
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

    /// <summary>After each call: what waits is decided on, and its next time is waited for.</summary>
    private void Settle(LiveConsumerGroup live)
    {
        while (!live.IsWriting && live.Waiting.Count > 0)
        {
            // They ask again, and find what their group is by then.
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

        // While a round is written, whoever is late may be in it.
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
        var asks = new List<(HeartbeatAsk Ask, Action<HeartbeatAnswer> Answer)>();
        while (asks.Count < AsksAtOnce && live.Waiting.TryDequeue(out (HeartbeatAsk, Action<HeartbeatAnswer>) next))
            asks.Add(next);

        KnownTopics known = topics.Current;
        ConsumerGroup before = table.ConsumerOf(live.Id) ?? new ConsumerGroup(live.Id);
        (ConsumerGroup after, IReadOnlyList<HeartbeatAnswer> answers) = Round.Decide(
            live.Moved ?? before,
            lost,
            [.. asks.Select(each => each.Ask)],
            known,
            areTopicsNew: !ReferenceEquals(known.Shapes, live.Seen),
            resources.Groups.Consumers);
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

    private TimeSpan SessionTimeoutOf(string id) =>
        resources.Groups.Consumers.For(id, resources.Image()).SessionTimeout;

    private bool IsClassic(string id) => table.MetadataOf(id) is { Metadata.Members.Count: > 0 };

    private GroupRecord[] RecordsOf(ConsumerGroup before, ConsumerGroup after)
    {
        long now = resources.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (Migration.IsClassic(after))
        {
            // Whoever wanted it to move was refused.
            if (before.Members.IsEmpty)
                return [];
            if (resources.Groups.Consumers.CanDowngrade)
            {
                return
                [
                    .. Changes.Between(before, new ConsumerGroup(after.Id)),
                    new GroupMetadataRecord(after.Id, new StoredGroup(Migration.ToClassic(after), now)),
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

    /// <summary>A member is told what it may read until it says that it reads just that.</summary>
    private HeartbeatAnswer Told(
        LiveConsumerGroup live, HeartbeatAsk ask, HeartbeatAnswer answer, ErrorCode error)
    {
        if (error != ErrorCode.None)
            return HeartbeatAnswer.Refuse(error, ask.MemberId);
        if (answer.Error != ErrorCode.None)
            return answer;

        live.Sessions.Heard(ask.MemberId, ask.Owned, Now);
        bool isKnown = !ask.IsFull && answer.Assigned?.Equals(live.Sessions.OwnedBy(ask.MemberId)) == true;
        return isKnown ? answer with { Assigned = null } : answer;
    }

    private void Refuse(LiveConsumerGroup live, ErrorCode error)
    {
        while (live.Waiting.TryDequeue(out (HeartbeatAsk Ask, Action<HeartbeatAnswer> Answer) next))
        {
            // It lives, and can't help it.
            live.Sessions.Heard(next.Ask.MemberId, null, Now);
            next.Answer(HeartbeatAnswer.Refuse(error, next.Ask.MemberId));
        }
    }

    private void Disarm(LiveConsumerGroup live)
    {
        if (live.ArmedFor is not null)
            resources.Deadlines.Remove(live);
        live.ArmedFor = null;
    }
}
