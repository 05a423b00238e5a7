using Broker.Server.Queues;
using Broker.Server.Queues.State;

namespace Broker.Server.Monitoring;

/// <summary>Reports the counters from which the rates of queues are derived. Thread-safe.</summary>
internal sealed class QueueActivity(TopicTraffic topics, QueueTraffic queues, TimeProvider time)
{
    /// <summary>Bounds a report, whose group ids can be long.</summary>
    private const int MaxCharacters = 2 << 20;
    private const int CharactersPerCounter = 32;

    private readonly long _startedAt = time.GetUtcNow().ToUnixTimeMilliseconds();
    private readonly long _started = time.GetTimestamp();

    public QueueCounters Read()
    {
        long uptime = (long)time.GetElapsedTime(_started).TotalMilliseconds;
        Dictionary<string, long> published = topics.RecordsByTopic();
        GroupCounters[] groups =
        [
            .. queues.All().Select(each => new GroupCounters(
                    each.Key.Group, each.Key.Topic, each.Value[DeliveryEvent.Delivered],
                    each.Value[DeliveryEvent.Accepted]))
                .Where(each => each.Delivered > 0 || each.Accepted > 0),
        ];
        long characters = published.Keys.Sum(topic => (long)CharactersPerCounter + topic.Length)
            + groups.Sum(each => (2L * CharactersPerCounter) + each.Group.Length + each.Topic.Length);

        // A counter that was left out of one report would look like a burst in the next.
        return characters <= MaxCharacters
            ? new(_startedAt, uptime, IsComplete: true, published, groups)
            : new(_startedAt, uptime, IsComplete: false, [], []);
    }
}

/// <summary>
/// The records that a broker has handled as a leader. A counter outlasts the leadership, and is left out while it is
/// zero. It restarts with the broker, and when its topic or group is removed from the broker.
/// </summary>
/// <param name="StartedAt">Identifies the broker's run.</param>
/// <param name="IsComplete">False if the counters were too many to report.</param>
/// <param name="Published">By topic name.</param>
internal sealed record QueueCounters(
    long StartedAt, long UptimeMs, bool IsComplete, Dictionary<string, long> Published, GroupCounters[] Groups);

internal sealed record GroupCounters(string Group, string Topic, long Delivered, long Accepted);
