using System.Text.Json.Serialization;

namespace Broker.Server.Monitoring;

/// <summary>The counts of a queue or partition, as its leaders have reported them.</summary>
/// <param name="Ready">The count of AMQP's declare-ok. It includes delayed messages, and those that back off.</param>
/// <param name="Backlog">All unfinished messages.</param>
/// <param name="PendingDeadLetters">They wait for their destination, and are neither ready nor unacknowledged.</param>
/// <param name="OldestAgeMs">Null without a backlog, or unless it was requested.</param>
internal sealed record QueueDepth(
    long Ready, long Unacknowledged, int Consumers, long Backlog, long Delayed, long PendingDeadLetters,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? OldestAgeMs)
{
    public static QueueDepth Of(long backlog, long inFlight, long delayed, long pending, long? oldestAgeMs) => new(
        Math.Max(0, backlog - inFlight - pending), inFlight, 0, backlog, delayed, pending,
        backlog > 0 ? oldestAgeMs : null);

    public static QueueDepth Sum(IEnumerable<QueueDepth> depths) => depths.Aggregate(
        Of(0, 0, 0, 0, null),
        (sum, each) => new(
            sum.Ready + each.Ready, sum.Unacknowledged + each.Unacknowledged, sum.Consumers + each.Consumers,
            sum.Backlog + each.Backlog, sum.Delayed + each.Delayed, sum.PendingDeadLetters + each.PendingDeadLetters,
            new[] { sum.OldestAgeMs, each.OldestAgeMs }.Max()));
}
