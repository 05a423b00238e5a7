using static Broker.Chaos.Harness.Operators.Rules.DisplayedRules;

namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>
/// Finds every legal path of a message through a round, from the displayed rules and from what consumers have done.
/// </summary>
internal sealed class MessagePaths
{
    /// <summary>A dead letter's routing key is not followed, so it can be any of these.</summary>
    private static readonly string[] Keys = RaceGenerator.Queues;

    private readonly Dictionary<(int Id, string Queue), MessageCopy> _copies = [];
    private readonly HashSet<(int Id, string Queue)> _acknowledged = [];
    private readonly Dictionary<string, int> _interruptions = [];

    /// <summary>The queues that have ever had a rule that removes unread messages. A cycle ends at one.</summary>
    private readonly HashSet<string> _cycleEnds = [];

    /// <summary>The messages that may have returned to a queue. One without <c>NAME.dlq</c> may hold them.</summary>
    private readonly HashSet<int> _looping = [];

    /// <summary>The queues whose teams have a byte limit.</summary>
    public HashSet<string> Limited { get; } = [];

    /// <summary>The targets that every key leads to.</summary>
    public static IEnumerable<string> CertainTargets(RuleView view, string queue) => view[queue] is { } source
        ? Keys.Select(key => view.Forward(source, key).AsEnumerable()).Aggregate((all, next) => all.Intersect(next))
        : [];

    /// <summary>Call it before the outcome is sent, because one without a response can take effect.</summary>
    public void Settle(PublishedMessage message, string queue, Settling outcome)
    {
        if (outcome == Settling.Ack)
            _acknowledged.Add((message.Id, queue));
        else if (outcome == Settling.Reject)
            CopyOf(message, queue).Causes.Add(MessageCopy.Rejected);
        else
            message.Requeues++;
    }

    /// <summary>A consumer may have lost its deliveries, which then count against the delivery limit.</summary>
    public void Interrupt(string queue) => _interruptions[queue] = _interruptions.GetValueOrDefault(queue) + 1;

    public void Observe(Round round) => _cycleEnds.UnionWith(
        from view in round.Views
        from queue in view.Queues
        where queue.Rules.RemovesUnread || queue.Rules.Limit(DeliveryLimit) < RuleSources.QuorumDeliveryLimit
        select queue.Name);

    public Fates Follow(Promise promise, Round round)
    {
        (Fates fates, PublishedMessage message) = (new(), promise.Message);
        for (Queue<Place> open = new(promise.Places); open.TryDequeue(out Place? place);)
        {
            if (fates.Places.Contains(place))
                continue;
            fates.Places.Add(place);
            fates.IsFound |= IsAt(message, place, round.Views[^1]);
            foreach (Place next in place.HasLeft ? Forward(message, place, round, fates) : Stay(place))
                open.Enqueue(next);
        }

        return fates;

        List<Place> Stay(Place place)
        {
            fates.IsExcused |= round.Expired.Contains(place.Queue);
            if (round.Removed.ContainsKey(place.Queue))
                fates.Removals.Add(place.Queue);
            return MayLeave(message, place.Queue, round) ? [place with { HasLeft = true }] : [];
        }
    }

    public bool IsAt(PublishedMessage message, Place place, RuleView view) =>
        _acknowledged.Contains((message.Id, place.Queue))
        || view[place.Queue]?.Has(message.Id) == true
        || view.Parked.GetValueOrDefault(place.Queue, []).Contains(message.Id);

    /// <summary>Whether a rule or a consumer can have taken the message out of the queue.</summary>
    public bool MayLeave(PublishedMessage message, string queue, Round round)
    {
        MessageCopy copy = CopyOf(message, queue);
        bool isTarget = round.Views.Any(view => view.Queues.Any(source => TargetsOf(view, source).Contains(queue)));
        long length = isTarget ? int.MaxValue : (round.Views[0][queue]?.Messages.Count ?? 0) + round.Sent;
        foreach ((_, QueueView state) in round.StatesOf(queue))
        {
            copy.Allow(state, round.Views[^1].Ended, length);
            if (message.Requeues + _interruptions.GetValueOrDefault(queue) > state.Rules.Limit(DeliveryLimit))
                copy.Causes.Add(MessageCopy.Exhausted);
        }

        return copy.Causes.Count > 0;
    }

    /// <summary>Whether a dead letter may wait, also behind another one of its queue.</summary>
    public bool MayWait(PublishedMessage message, string queue, RuleView view) =>
        view[queue] is { Forwards: true } source
        && ((_looping.Contains(message.Id) && source.HasDeadLetterTopic && !view.Parked.ContainsKey(queue))
            || TargetsOf(view, source).Any(to => Limited.Contains(to) || view[to]?.Rules.RefusesBeyond is not null)
            || (source.KeepsUnrouted && Keys.Any(key => view.Forward(source, key) is var route
                && (route is [] || (source.Exchange is not null && route.All(_cycleEnds.Contains))))));

    private static IEnumerable<string> TargetsOf(RuleView view, QueueView source) =>
        Keys.SelectMany(key => view.Forward(source, key));

    private List<Place> Forward(PublishedMessage message, Place place, Round round, Fates fates)
    {
        // A deletion by name takes the pending dead letters along, and counts only ready messages. An expiry must wait.
        fates.IsExcused |= (round.Deleted.Contains(place.Queue) && round.Removed.ContainsKey(place.Queue))
            || (round.HasUnseenRoutes && round.Expired.Any(each => each != place.Queue));
        bool isUnread = !CopyOf(message, place.Queue).Causes.SetEquals([MessageCopy.Rejected]);
        List<Place> next = [];
        foreach ((RuleView view, QueueView source) in round.StatesOf(place.Queue))
        {
            foreach (string[] route in Keys.Select(key => view.Forward(source, key)))
            {
                string[] targets = place.Target is null ? route : [.. route.Intersect([place.Target])];
                bool mayCycle = isUnread && source is { Exchange: not null, HoldsDelays: false }
                    && targets.Any(_cycleEnds.Contains);
                bool waits = route is [] && source is { Forwards: true, KeepsUnrouted: true }
                    && (message.IsMandatory || !source.HoldsDelays);
                fates.IsExcused |= mayCycle || (targets is [] && !waits);
                if (targets.Any(target => CopyOf(message, target).Causes.Count > 0))
                    _looping.Add(message.Id);
                next.AddRange(targets.Select(target => new Place(target)));
            }
        }

        return next;
    }

    private MessageCopy CopyOf(PublishedMessage message, string queue) =>
        _copies.TryGetValue((message.Id, queue), out MessageCopy? copy)
            ? copy
            : _copies[(message.Id, queue)] = new(message, queue, message.Key);
}
