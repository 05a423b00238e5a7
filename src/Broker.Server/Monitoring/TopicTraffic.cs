using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Broker.Server.Monitoring;

/// <summary>
/// Counts client traffic for the first <paramref name="limit"/> active topics, and for all others together. A topic
/// keeps its series until it is deleted, so counters never decrease. Thread-safe.
/// </summary>
internal sealed class TopicTraffic(int limit, Func<string, bool> exists)
{
    private readonly ConcurrentDictionary<string, Totals> _topics = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private readonly Totals _other = new();

    // The records of the topics that have no series. Deleted ones are also swept whenever it has doubled.
    private readonly ConcurrentDictionary<string, StrongBox<long>> _otherRecords = new(StringComparer.Ordinal);
    private int _addsUntilSweep;
    private volatile int _count;

    public void Produced(string topic, long bytes, int records)
    {
        Totals totals = Of(topic);
        Interlocked.Add(ref totals.ProducedBytes, bytes);
        Interlocked.Add(ref totals.ProducedRecords, records);
        if (totals == _other)
            Interlocked.Add(ref OtherRecordsOf(topic).Value, records);
    }

    public void Fetched(string topic, long bytes) => Interlocked.Add(ref Of(topic).FetchedBytes, bytes);

    public void Register(BrokerMeter meter)
    {
        Add("broker.topic.produced", "By", "Bytes of acknowledged batches.", totals => totals.ProducedBytes);
        Add("broker.topic.produced.records", null, "Acknowledged records.", totals => totals.ProducedRecords);
        Add("broker.topic.fetched", "By", "Bytes of batches sent to consumers.", totals => totals.FetchedBytes);

        void Add(string name, string? unit, string description, Func<Totals, long> select) =>
            meter.Counters(name, unit, description, () => meter.By("topic", Read(select)));
    }

    /// <summary>The produced records of every topic that has any, also beyond the limit.</summary>
    public Dictionary<string, long> RecordsByTopic()
    {
        Sweep();
        return _topics.Select(each => (each.Key, Records: each.Value.ProducedRecords))
            .Concat(_otherRecords.Select(each => (each.Key, Records: each.Value.Value)))
            .Where(each => each.Records > 0)
            .AggregateBy(each => each.Key, 0L, (sum, each) => sum + each.Records).ToDictionary();
    }

    internal List<(string Topic, T Value)> Read<T>(Func<Totals, T> select)
    {
        Sweep();
        return [.. _topics.Select(each => (each.Key, select(each.Value))), (BrokerMeter.Other, select(_other))];
    }

    private void Sweep()
    {
        lock (_gate)
        {
            foreach (string deleted in _topics.Keys.Concat(_otherRecords.Keys).Where(topic => !exists(topic)))
            {
                _topics.TryRemove(deleted, out _);
                _otherRecords.TryRemove(deleted, out _);
            }

            _count = _topics.Count;
            _addsUntilSweep = _count + _otherRecords.Count;
        }
    }

    private StrongBox<long> OtherRecordsOf(string topic)
    {
        if (_otherRecords.TryGetValue(topic, out StrongBox<long>? records))
            return records;
        lock (_gate)
        {
            if (--_addsUntilSweep < 0)
                Sweep();
            return _otherRecords.GetOrAdd(topic, static _ => new());
        }
    }

    private Totals Of(string topic)
    {
        if (_topics.TryGetValue(topic, out Totals? totals) || _count >= limit)
            return totals ?? _other;
        lock (_gate)
        {
            if (_count < limit && _topics.TryAdd(topic, new Totals()))
                _count++;
            return _topics.GetValueOrDefault(topic, _other);
        }
    }

    internal sealed class Totals
    {
        public long ProducedBytes;
        public long ProducedRecords;
        public long FetchedBytes;
    }
}
