using System.Text.Json.Serialization;

namespace Broker.Server.Monitoring;

/// <summary>The counts of a queue or partition.</summary>
/// <param name="Ready">
/// The count of AMQP's declare-ok. It includes the delayed messages, and those that back off.
/// </param>
internal sealed record QueueDepth(long Ready, long Unacknowledged, int Consumers)
{
    /// <summary>All unfinished messages.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Backlog { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Delayed { get; init; }

    /// <summary>They wait for their destination, and are neither ready nor unacknowledged.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? PendingDeadLetters { get; init; }

    /// <summary>Null without a backlog, or unless it was requested.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? OldestAgeMs { get; init; }

    /// <summary>A count is unknown if it is unknown in any of them.</summary>
    public static QueueDepth Sum(IEnumerable<QueueDepth> depths) => depths.Aggregate(
        new QueueDepth(0, 0, 0) { Backlog = 0, Delayed = 0, PendingDeadLetters = 0 },
        (sum, each) =>
            new(sum.Ready + each.Ready, sum.Unacknowledged + each.Unacknowledged, sum.Consumers + each.Consumers)
            {
                Backlog = sum.Backlog + each.Backlog,
                Delayed = sum.Delayed + each.Delayed,
                PendingDeadLetters = sum.PendingDeadLetters + each.PendingDeadLetters,
                OldestAgeMs = new[] { sum.OldestAgeMs, each.OldestAgeMs }.Max(),
            });
}
