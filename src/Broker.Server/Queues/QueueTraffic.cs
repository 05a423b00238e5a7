using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>
/// Record counts by group and topic. They last while a local replica has the group. The first
/// <paramref name="maxSeries"/> have their own metrics, and the others share one series. Thread-safe.
/// </summary>
internal sealed class QueueTraffic(int maxSeries, string overflowLabel)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Topic), DeliveryCounts> _series = [];
    private readonly Dictionary<(string Group, string Topic), DeliveryCounts> _overflow = [];
    private readonly Dictionary<(string Group, string Topic), int> _replicas = [];

    // What removed entries of the overflow had counted, so that its series never decreases. Null without overflow.
    private DeliveryCounts? _removed;

    /// <param name="change">1 when a local replica gains the group, and -1 when it loses it.</param>
    public void CountReplica(string group, string topic, int change)
    {
        lock (_gate)
        {
            if ((_replicas[(group, topic)] = _replicas.GetValueOrDefault((group, topic)) + change) > 0)
                return;
            _replicas.Remove((group, topic));
            _series.Remove((group, topic));
            if (!_overflow.Remove((group, topic), out DeliveryCounts? counts))
                return;
            foreach (DeliveryEvent kind in Enum.GetValues<DeliveryEvent>())
                _removed!.Add(kind, counts[kind]);
        }
    }

    public DeliveryCounts Of(string group, string topic)
    {
        (string, string) key = (group, topic);
        lock (_gate)
        {
            if (_series.TryGetValue(key, out DeliveryCounts? counts) || _overflow.TryGetValue(key, out counts))
                return counts;
            if (_series.Count < maxSeries)
                return _series[key] = new();
            _removed ??= new();
            return _overflow[key] = new();
        }
    }

    /// <summary>The series of one metric.</summary>
    public List<((string Group, string Topic) Key, long Value)> Series(DeliveryEvent kind)
    {
        lock (_gate)
        {
            List<((string, string), long)> series = [.. _series.Select(each => (each.Key, each.Value[kind]))];
            if (_removed is not null)
                series.Add(((overflowLabel, overflowLabel), _removed[kind] + _overflow.Values.Sum(each => each[kind])));
            return series;
        }
    }

    /// <summary>Includes those that have no series of their own.</summary>
    public KeyValuePair<(string Group, string Topic), DeliveryCounts>[] All()
    {
        lock (_gate)
            return [.. _series, .. _overflow];
    }
}
