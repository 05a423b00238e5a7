namespace Broker.Metadata;

/// <summary>
/// The creation or growth of a topic, linked to the recent ones before it. Two images can so be compared without
/// reading their other topics. Immutable.
/// </summary>
internal sealed class TopicChange
{
    /// <summary>A chain starts again at this length, which bounds its memory.</summary>
    internal const int MaxLength = 4096;

    private readonly string _topic;
    private readonly TopicChange? _previous;
    private readonly int _length;

    public TopicChange(string topic, TopicChange? previous)
    {
        (_topic, _previous) = (topic, previous?._length < MaxLength ? previous : null);
        _length = 1 + (_previous?._length ?? 0);
    }

    /// <summary>The topics of the later changes, in ordinal order. Null if this chain lacks the earlier one.</summary>
    public SortedSet<string>? TopicsSince(TopicChange? earlier)
    {
        if (earlier is null)
            return null;

        SortedSet<string> topics = new(StringComparer.Ordinal);
        TopicChange change = this;
        for (; change._length > earlier._length; change = change._previous!)
            topics.Add(change._topic);
        return change == earlier ? topics : null;
    }
}
