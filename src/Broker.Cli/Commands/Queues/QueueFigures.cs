using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Client.Queues;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary>The counts of a queue, or of some partitions. They are unknown if a partition is unavailable.</summary>
internal sealed record QueueFigures(long? Backlog, long? InFlight, long? Delayed, long? Pending, TimeSpan? Oldest)
{
    public const string PendingColumn = "PENDING DEAD LETTERS";

    public static readonly string[] Columns = ["BACKLOG", "IN FLIGHT", "DELAYED", "OLDEST"];

    public static QueueFigures Of(QueueSummary queue) => new(
        queue.Backlog, queue.InFlight, queue.Delayed, queue.PendingDeadLetters,
        queue.OldestAgeMs is { } age ? TimeSpan.FromMilliseconds(age) : null);

    public static QueueFigures Of(params IReadOnlyList<QueueProgress> partitions) => new(
        QueueProgress.Sum(partitions, each => each.Backlog),
        QueueProgress.Sum(partitions, each => each.InFlight),
        QueueProgress.Sum(partitions, each => each.Delayed),
        partitions.Sum(each => each.PendingDeadLetters),
        partitions.Where(each => each.Backlog != 0).Max(each => each.OldestAge));

    public static string Text(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? "-";

    /// <summary>A coordinator's state covers only Kafka members.</summary>
    public static string StateOf(string state, int? consumers) => state == "Empty" && consumers > 0 ? "Stable" : state;

    public string[] Cells() => [Text(Backlog), Text(InFlight), Text(Delayed), Duration(Oldest)];

    public JsonObject AddTo(JsonObject json)
    {
        json["backlog"] = Backlog;
        json["inFlight"] = InFlight;
        json["delayed"] = Delayed;
        json["pendingDeadLetters"] = Pending;
        json["oldestAgeMs"] = (long?)Oldest?.TotalMilliseconds;
        return json;
    }

    public static string Duration(TimeSpan? time) => time switch
    {
        null => "-",
        { Days: > 0 } age => $"{age.Days}d{age.Hours}h",
        { Hours: > 0 } age => $"{age.Hours}h{age.Minutes}m",
        { Minutes: > 0 } age => $"{age.Minutes}m{age.Seconds}s",
        { } age => $"{age.Seconds}s",
    };
}
