using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>Record counts by group and topic. They last while a local replica has the group. Thread-safe.</summary>
internal sealed class QueueTraffic(int maxSeries, string overflowLabel)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Topic), DeliveryCounts> _counts = [];
    private readonly Dictionary<(string Group, string Topic), int> _replicas = [];

    /// <param name="change">1 when a local replica gains the group, and -1 when it loses it.</param>
    public void CountReplica(string group, string topic, int change)
    {
        lock (_gate)
        {
            if ((_replicas[(group, topic)] = _replicas.GetValueOrDefault((group, topic)) + change) > 0)
                return;
            _replicas.Remove((group, topic));
            _counts.Remove((group, topic));
        }
    }

    public DeliveryCounts Of(string group, string topic)
    {
        lock (_gate)
        {
            (string, string) key = _counts.Count < maxSeries || _counts.ContainsKey((group, topic))
                ? (group, topic)
                : (overflowLabel, overflowLabel);
            return _counts.TryGetValue(key, out DeliveryCounts? counts) ? counts : _counts[key] = new();
        }
    }

    public KeyValuePair<(string Group, string Topic), DeliveryCounts>[] All()
    {
        lock (_gate)
            return [.. _counts];
    }
}
