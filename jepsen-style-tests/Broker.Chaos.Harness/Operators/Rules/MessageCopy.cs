using static Broker.Chaos.Harness.Operators.Rules.DisplayedRules;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <param name="At">Just before it was sent.</param>
/// <param name="IsRepeat">An earlier message has its message id.</param>
internal sealed record PublishedMessage(int Id, string Key, DateTimeOffset At, long? DelayMs, bool IsRepeat)
{
    /// <summary>It must be stored even if a race has removed its route.</summary>
    public bool IsMandatory { get; set; }

    /// <summary>In all queues together.</summary>
    public int Requeues { get; set; }
}

/// <summary>A message that one queue has or must get.</summary>
internal sealed class MessageCopy(PublishedMessage message, string queue, string key)
{
    // The reasons of the metric of deletions.
    public const string Expired = "queue_ttl";
    public const string Dropped = "queue_overflow";
    public const string Exhausted = "queue_delivery_limit";
    public const string Rejected = "queue_rejected";
    public const string Unroutable = "queue_unroutable";
    public const string Duplicate = "queue_duplicate";
    public const string Purged = "queue_purge";

    public static string[] Reasons { get; } = [Expired, Dropped, Exhausted, Rejected, Unroutable, Duplicate, Purged];

    public PublishedMessage Message => message;

    public int Id => message.Id;

    public string Queue => queue;

    public string Key { get; set; } = key;

    /// <summary>When the queue was first known to have it. Null for a dead letter that has yet to arrive.</summary>
    public DateTimeOffset? StoredAt { get; set; }

    public int Requeues { get; set; }

    /// <summary>The reasons for which it may leave. They last, because its removal can be in flight.</summary>
    public SortedSet<string> Causes { get; } = new(StringComparer.Ordinal);

    /// <summary>The displayed rule that must remove it, if any.</summary>
    public string? MustLeave { get; set; }

    /// <param name="length">The most messages that the queue can have had from this one on.</param>
    public void Allow(QueueView view, DateTimeOffset now, long length)
    {
        DisplayedRules rules = view.Rules;
        if ((now - message.At).TotalMilliseconds >= (view.HoldsDelays ? message.DelayMs : rules.Limit(Ttl)) - 1)
            Causes.Add(Expired);
        if (length > rules.DropsBeyond)
            Causes.Add(Dropped);
        if (message.Requeues > rules.Limit(DeliveryLimit))
            Causes.Add(Exhausted);
        if (message.IsRepeat && rules.Limit(Window) > 0)
            Causes.Add(Duplicate);
    }
}
