using Broker.Model;

namespace Broker.HttpApi.Management;

/// <param name="Time">Unix milliseconds.</param>
internal sealed record LengthSample(long Time, long Ready, long Unacknowledged, long DeadLetters = 0);

/// <summary>
/// The queue lengths that earlier requests have measured, from which their rates of change are derived. So a queue that
/// no program watches costs nothing. Beyond <paramref name="capacity"/>, the oldest samples are dropped. Thread-safe.
/// </summary>
internal sealed class LengthHistory(int capacity = 20_000)
{
    private const int IntervalMs = 5000;
    private const int MaxAgeMs = 3_600_000;

    /// <summary>Over a shorter time, one message would look like a high rate.</summary>
    private const int MinDistanceMs = 1000;

    private readonly Lock _gate = new();
    private readonly Dictionary<TopicId, List<LengthSample>> _byQueue = [];
    private readonly Queue<TopicId> _byAge = [];

    /// <summary>Returns this sample and the queue's earlier ones, newest first.</summary>
    public LengthSample[] Add(TopicId queue, LengthSample current)
    {
        lock (_gate)
        {
            if (!_byQueue.TryGetValue(queue, out List<LengthSample>? own))
                _byQueue[queue] = own = [];
            LengthSample[] all =
                [current, .. own.Where(each => current.Time - each.Time is >= MinDistanceMs and <= MaxAgeMs).Reverse()];
            if (own is [] || current.Time - own[^1].Time >= IntervalMs)
            {
                own.Add(current);
                _byAge.Enqueue(queue);
            }

            while (_byAge.TryPeek(out TopicId oldest) && _byQueue[oldest] is var samples
                && (_byAge.Count > capacity || current.Time - samples[0].Time > MaxAgeMs))
            {
                _byAge.Dequeue();
                samples.RemoveAt(0);
                if (samples is [])
                    _byQueue.Remove(oldest);
            }

            return all;
        }
    }
}
