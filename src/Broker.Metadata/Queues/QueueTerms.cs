namespace Broker.Metadata;

/// <summary>What the partitions of a topic apply of their <see cref="QueueImage"/> to each write.</summary>
/// <param name="Kind">Of the share group that has the topic's name.</param>
/// <param name="MaxLength">The most jobs that may wait in a partition; null for no limit.</param>
/// <param name="RefusingLength">That limit, unless the queue drops its oldest jobs instead of refusing writes.</param>
internal sealed record QueueTerms(QueueKind Kind, long? MaxLength = null, long? RefusingLength = null)
{
    /// <summary>For an ordinary topic.</summary>
    public static QueueTerms None { get; } = new(QueueKind.ShareGroup);
}
