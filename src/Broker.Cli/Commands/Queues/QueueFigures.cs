using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Client.Queues;

namespace Broker.Cli.Commands.Queues;

/// <summary>The totals of some partitions of a share group. They are unknown if a partition is unavailable.</summary>
internal sealed class QueueFigures(params IReadOnlyList<QueueProgress> partitions)
{
    public static readonly string[] Columns = ["BACKLOG", "IN FLIGHT", "DELAYED", "OLDEST"];

    private TimeSpan? Oldest => partitions.Where(each => each.Backlog != 0).Max(each => each.OldestAge);

    public static string Text(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? "-";

    public string[] Cells() =>
        [Text(Sum(each => each.Backlog)), Text(Sum(each => each.InFlight)), Text(Sum(each => each.Delayed)), Age()];

    public JsonObject AddTo(JsonObject json)
    {
        json["backlog"] = Sum(each => each.Backlog);
        json["inFlight"] = Sum(each => each.InFlight);
        json["delayed"] = Sum(each => each.Delayed);
        json["oldestAgeMs"] = (long?)Oldest?.TotalMilliseconds;
        return json;
    }

    private long? Sum(Func<QueueProgress, long?> figure) =>
        partitions.All(each => figure(each) is null) || partitions.Any(p => figure(p) is null && p.Error is not null)
            ? null
            : partitions.Sum(figure);

    private string Age() => Oldest switch
    {
        null => "-",
        { Days: > 0 } age => $"{age.Days}d{age.Hours}h",
        { Hours: > 0 } age => $"{age.Hours}h{age.Minutes}m",
        { Minutes: > 0 } age => $"{age.Minutes}m{age.Seconds}s",
        { } age => $"{age.Seconds}s",
    };
}
