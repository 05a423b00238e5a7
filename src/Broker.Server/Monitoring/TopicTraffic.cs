using System.Collections.Concurrent;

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
    private volatile int _count;

    public void Produced(string topic, long bytes, int records)
    {
        Totals totals = Of(topic);
        Interlocked.Add(ref totals.ProducedBytes, bytes);
        Interlocked.Add(ref totals.ProducedRecords, records);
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

    internal List<(string Topic, T Value)> Read<T>(Func<Totals, T> select)
    {
        lock (_gate)
        {
            foreach (string deleted in _topics.Keys.Where(topic => !exists(topic)))
                _topics.TryRemove(deleted, out _);
            _count = _topics.Count;
        }

        return [.. _topics.Select(each => (each.Key, select(each.Value))), (BrokerMeter.Other, select(_other))];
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
