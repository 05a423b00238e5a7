using Broker.Model;

namespace Broker.Client.Consuming;

/// <summary>Counts each partition's consecutive failures at one offset.</summary>
internal sealed class FailureCounts
{
    private readonly Dictionary<TopicPartition, (Offset Offset, int Count)> _last = [];

    /// <summary>Returns the count including this failure.</summary>
    public int Add(RecordPosition position)
    {
        (Offset offset, int count) = _last.GetValueOrDefault(position.Partition);
        count = offset == position.Offset ? count + 1 : 1;
        _last[position.Partition] = (position.Offset, count);
        return count;
    }
}
