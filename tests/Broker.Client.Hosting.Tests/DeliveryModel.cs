using Broker.Model;
using Xunit;

namespace Broker.Client.Hosting.Tests;

/// <summary>What was sent and processed, and how often each record's processing is yet to fail. Thread-safe.</summary>
internal sealed class DeliveryModel
{
    private readonly Lock _lock = new();
    private readonly List<Entry> _records = [];

    public int Count => _records.Count;

    public int Calls { get; private set; }

    /// <summary>Returns the value to send, which identifies the record.</summary>
    public int Add(TopicPartition partition, int failures)
    {
        lock (_lock)
        {
            Offset offset = new(_records.Count(each => each.Position.Partition == partition));
            _records.Add(new Entry(new(partition, offset)) { Failures = failures });
            return _records.Count - 1;
        }
    }

    public async Task ProcessAsync(ConsumedRecord<string, int> record, CancellationToken token)
    {
        // Slow records leave work in progress for cancellations and rebalances to interrupt.
        await Task.Delay(record.Value % 9 == 0 ? 15 : 0, token);
        lock (_lock)
        {
            Calls++;
            if (_records[record.Value].Failures-- > 0)
                throw record.Value % 2 == 0 ? new TimeoutException() : new TaskCanceledException();
            Finish(record.Value);
        }
    }

    public void Finish(int value)
    {
        lock (_lock)
            _records[value].IsFinished = true;
    }

    public RecordPosition[] Unfinished()
    {
        lock (_lock)
            return [.. _records.Where(each => !each.IsFinished).Select(each => each.Position)];
    }

    public void AssertNoneSkipped(IReadOnlyDictionary<TopicPartition, Offset> committed) =>
        Assert.DoesNotContain(Unfinished(), each => each.Offset < committed.GetValueOrDefault(each.Partition));

    private sealed class Entry(RecordPosition position)
    {
        public RecordPosition Position => position;
        public int Failures { get; set; }
        public bool IsFinished { get; set; }
    }
}
