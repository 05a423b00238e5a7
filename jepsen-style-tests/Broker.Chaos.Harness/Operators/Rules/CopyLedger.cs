namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>
/// The fourth law: follows each copy of each message, and requires a displayed rule or a predicted change for every
/// one that disappears. A dead letter must reach the queues that the displayed bindings lead to.
/// </summary>
internal sealed class CopyLedger(Tally tally)
{
    public const string Explained = "messages removed by a displayed rule";
    public const string Forwarded = "dead letters and delayed messages that arrived";

    private const long Unbounded = int.MaxValue;

    private readonly List<PublishedMessage> _messages = [];
    private readonly List<MessageCopy> _copies = [];
    private readonly Dictionary<string, int> _arrivals = [];

    /// <summary>The queues that were ever a target of dead letters, so their arrivals are not all known.</summary>
    private readonly HashSet<string> _targets = [];

    public ForwardedMessages Forwarding { get; } = new();

    /// <summary>The copies that left without a dead letter, each with its possible reasons.</summary>
    public List<MessageCopy> Discarded { get; } = [];

    public PublishedMessage this[int id] => _messages[id];

    public PublishedMessage Publish(string key, DateTimeOffset now, long? delayMs, bool isRepeat, string[] queues)
    {
        foreach (string queue in queues)
            _arrivals[queue] = _arrivals.GetValueOrDefault(queue) + 1;
        _messages.Add(new(_messages.Count, key, now, delayMs, isRepeat));
        return _messages[^1];
    }

    public MessageCopy Confirm(PublishedMessage message, string queue, DateTimeOffset now)
    {
        _copies.Add(new(message, queue, message.Key) { StoredAt = now });
        return _copies[^1];
    }

    /// <summary>A message without a response can arrive at any time.</summary>
    public void ExpectUnknownArrivals(IEnumerable<string> queues) => _targets.UnionWith(queues);

    public void Settle(QueueView queue, int id, Settling outcome)
    {
        MessageCopy? copy = _copies.Find(each => (each.Queue, each.Id) == (queue.Name, id));
        _messages[id].Requeues += outcome == Settling.Requeue ? 1 : 0;
        if (copy is null)
            Forwarding.Receive(id);
        else if (outcome == Settling.Ack)
            _copies.Remove(copy);
        else if (outcome == Settling.Reject)
            copy.Causes.Add(MessageCopy.Rejected);
        else if (++copy.Requeues > queue.Rules.Limit(DisplayedRules.DeliveryLimit))
            copy.MustLeave = DisplayedRules.DeliveryLimit;
    }

    /// <summary>Whether a message that a queue showed may have expired or become due since.</summary>
    public bool MayHaveLeft(QueueView queue, QueuedMessage shown, DateTimeOffset now)
    {
        MessageCopy copy = new(_messages[shown.Id], queue.Name, shown.Key);
        copy.Allow(queue, now, length: 0);
        return copy.Causes.Count > 0;
    }

    public void Purge(string queue) =>
        _copies.FindAll(each => each.Queue == queue).ForEach(each => each.Causes.Add(MessageCopy.Purged));

    /// <summary>Gives up the messages of a queue whose deletion was predicted or displayed.</summary>
    public void Forget(string queue)
    {
        _copies.RemoveAll(each => each.Queue == queue);
        Forwarding.Forget(queue);
    }

    /// <summary>Explains the differences between two views. Deleted queues must have been forgotten.</summary>
    /// <returns>A violation that a later view may still resolve, or null.</returns>
    public ViolationException? Audit(RuleView before, RuleView after)
    {
        _targets.UnionWith(
            from view in new[] { before, after }
            from queue in view.Queues
            from target in RuleView.Keys.SelectMany(key => view.Forward(queue, key))
            select target);
        Forwarding.Observe(before, after);

        ViolationException? pending = null;
        for (Queue<MessageCopy> open = new(_copies); open.TryDequeue(out MessageCopy? copy);)
        {
            (QueueView old, QueueView queue) = (before[copy.Queue] ?? after[copy.Queue]!, after[copy.Queue]!);
            copy.Allow(old, after.Ended, LengthFrom(copy, old));
            copy.Allow(queue, after.Ended, LengthFrom(copy, old));
            if (queue.Has(copy.Id))
                continue;
            if (copy.Causes.Count == 0)
            {
                pending = copy.StoredAt is null ? Lost(copy, queue, "never reached") : throw Lost(copy, queue, "left");
                continue;
            }

            _copies.Remove(copy);
            foreach (MessageCopy letter in copy.StoredAt is null ? [] : Remove(copy, old, before, after))
            {
                _copies.Add(letter);
                open.Enqueue(letter);
            }
        }

        _arrivals.Clear();
        Array.ForEach(after.Queues, queue => Adopt(queue, after.Ended));
        return pending ?? after.Queues.Select(each => FindIdleRule(each, after.Began)).FirstOrDefault(e => e != null);
    }

    private static ViolationException Lost(MessageCopy copy, QueueView queue, string how) => new(
        queue.IsProtected ? "LostProtected" : "Lost",
        $"message {copy.Id} {how} queue {queue.Name}, which neither a dry run nor its rules {queue.Rules} explain");

    private long LengthFrom(MessageCopy copy, QueueView old) => _targets.Contains(copy.Queue)
        ? Unbounded
        : old.Messages.Count(each => each.Id >= copy.Id) + _arrivals.GetValueOrDefault(copy.Queue);

    /// <summary>Returns the copies that its dead letter must become.</summary>
    private IEnumerable<MessageCopy> Remove(MessageCopy copy, QueueView old, RuleView before, RuleView after)
    {
        tally.Add(Explained);
        QueueView queue = after[copy.Queue]!;
        if (!old.Forwards && !queue.Forwards)
            Discarded.Add(copy);
        if (!old.Forwards || !queue.Forwards || copy.Causes.Overlaps([MessageCopy.Purged, MessageCopy.Duplicate]))
            return [];

        if (Forwarding.IsUnroutable(copy, before, after))
        {
            copy.Causes.Add(MessageCopy.Unroutable);
            Discarded.Add(copy);
        }

        return from target in Forwarding.Send(copy, before, after)
               where !_copies.Exists(each => (each.Queue, each.Id) == (target, copy.Id))
               select new MessageCopy(copy.Message, target, copy.Key);
    }

    /// <summary>Follows every message that a queue shows, also one that was not confirmed.</summary>
    private void Adopt(QueueView queue, DateTimeOffset now)
    {
        foreach (QueuedMessage shown in queue.Messages)
        {
            if (_copies.Find(each => (each.Queue, each.Id) == (queue.Name, shown.Id)) is not { } copy)
                _copies.Add(copy = new(_messages[shown.Id], queue.Name, shown.Key));
            else if (copy.StoredAt is null)
                tally.Add(Forwarded);
            (copy.Key, copy.StoredAt) = (shown.Key, copy.StoredAt ?? now);
        }
    }

    /// <summary>Finds a displayed rule that is not in force. Dead letters that wait can hold up any rule.</summary>
    private ViolationException? FindIdleRule(QueueView queue, DateTimeOffset now)
    {
        if (queue.Forwards || _targets.Contains(queue.Name))
            return null;

        MessageCopy[] copies = [.. _copies.Where(each => each.Queue == queue.Name)];
        long? ttl = queue.Rules.Limit(DisplayedRules.Ttl);
        string? rule = copies.Length > queue.Rules.DropsBeyond ? "length limit"
            : copies.Any(each => (now - each.StoredAt)?.TotalMilliseconds > ttl) ? DisplayedRules.Ttl
            : copies.Select(each => each.MustLeave).FirstOrDefault(each => each is not null);
        return rule is null
            ? null
            : new("NotInForce", $"queue {queue.Name} keeps messages despite the {rule} in {queue.Rules}");
    }
}
