using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>Record counts by group and topic. They outlive leaderships, so they never decrease. Thread-safe.</summary>
internal sealed class QueueTraffic(int maxSeries, string overflowLabel)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Topic), DeliveryCounts> _counts = [];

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
