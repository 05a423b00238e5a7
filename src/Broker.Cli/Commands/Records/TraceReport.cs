using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Protocol.Admin.Tracing;

namespace Broker.Cli.Commands.Records;

/// <summary>Prints the result of a trace, which is one page that sums up all steps.</summary>
internal static class TraceReport
{
    private const int MaxNames = 10;

    public static string ProgressOf(TracePage total) =>
        $"Scanned {total.Records} record(s) in {total.PartitionsDone} of {total.Partitions} partition(s), "
        + $"and found {total.Matches.Count}";

    /// <summary>Whether every record that is still stored was searched.</summary>
    public static bool IsComplete(TracePage total) =>
        total.Next is null && total.Gaps.All(gap => gap.Cause == "deleted");

    public static JsonObject JsonOf(TracePage total) => new()
    {
        ["matches"] = total.Matches.Select(each => JsonValue.Create(each, JsonTypes.Default.TracedRecord)).ToJson(),
        ["gaps"] = total.Gaps.Select(each => JsonValue.Create(each, JsonTypes.Default.TraceGap)).ToJson(),
        ["unsearched"] = total.Unsearched.Select(each => JsonValue.Create(each, JsonTypes.Default.TraceGap)).ToJson(),
        ["records"] = total.Records,
        ["bytes"] = total.Bytes,
        ["isComplete"] = IsComplete(total),
    };

    public static void Print(TraceRequest request, TracePage total)
    {
        foreach (string line in total.Matches.SelectMany(LinesOf).Concat(SummaryOf(request, total)))
            Console.WriteLine(PlainText.Line(line));
    }

    private static IEnumerable<string> LinesOf(TracedRecord record)
    {
        string kind = record.IsTransient ? "transient queue" : "queue";
        string queue = record.Queue is null ? "" : $" ({kind} '{record.Queue}' in vhost '{record.VirtualHost}')";
        yield return $"{TimeOf(record.Timestamp)}  {record.Topic}-{record.Partition} at offset {record.Offset}{queue}";
        if (record.Exchange is not null)
            yield return $"  published to exchange '{record.Exchange}' with the key '{record.RoutingKey}'";
        if (record.DeadLetter is { } letter)
        {
            string origin = letter.Topic is null
                ? ""
                : $" after {letter.DeliveryCount} delivery attempt(s) of {letter.Topic}-{letter.Partition} "
                    + $"at offset {letter.Offset}";
            yield return $"  dead letter of '{letter.Group}' ({letter.Reason}){origin}: {letter.State}";
            if (letter.Error is not null)
                yield return $"  last error: {letter.Error}";
        }

        foreach (TracedGroup group in record.Groups)
            yield return $"  {(group.IsShareGroup ? "queue" : "group")} '{group.Group}': {StateOf(group)}";
        if (!record.HasAllGroups)
            yield return "  groups may be missing: a coordinator is unavailable, or there are too many";
        yield return "";
    }

    private static string StateOf(TracedGroup group) => group.State switch
    {
        "locked" when group.ClientId is not null =>
            $"locked by '{group.ClientId}' at {group.Host}, in delivery {group.DeliveryCount}",
        "locked" => $"locked in delivery {group.DeliveryCount}",
        "delayed" =>
            $"delayed until {TimeOf(group.DelayedUntil ?? 0)}, after {group.DeliveryCount} delivery attempt(s)",
        "waiting" => $"waiting, after {group.DeliveryCount} delivery attempt(s)",
        "finished" => "finished (acknowledged, dead-lettered, discarded or skipped)",
        var state => state.Replace('-', ' '),
    };

    private static IEnumerable<string> SummaryOf(TraceRequest request, TracePage total)
    {
        yield return $"{ProgressOf(total)}.";
        if (total.Next is not null)
            yield return "The search stopped early. See --topic, --from, --count and --max-records.";
        string[] deleted = [.. total.Gaps.Where(gap => gap.Cause == "deleted").Select(gap => gap.Topic).Distinct()];
        if (deleted.Length > 0)
        {
            yield return $"Records of this range may have been deleted from {NamesOf(deleted)}. "
                + "A queue deletes its finished jobs within about a minute.";
        }

        foreach (TraceGap gap in total.Gaps.Where(gap => gap.Cause != "deleted"))
            yield return $"{gap.Topic}-{gap.Partition} was not searched completely: {gap.Detail}";
        foreach (IGrouping<string, string> topics in total.Unsearched.GroupBy(at => at.Detail, at => at.Topic))
            yield return $"Not searched completely in {NamesOf([.. topics])}: {topics.Key}";
        if (total.Matches.Count > 0)
            yield break;
        if (request.Field is null)
            yield return "Only keys and ids were compared; --field any adds routing keys, headers and bodies.";
        yield return $"Messages from before {TimeOf(request.From)} were not searched, even if they still wait; "
            + "see --from.";
        yield return "Open transactions, the finished messages of transient queues, and topics that you may not read "
            + "are not searched.";
    }

    private static string NamesOf(string[] topics) => string.Join(", ", topics.Take(MaxNames))
        + (topics.Length > MaxNames ? $" and {topics.Length - MaxNames} more" : "");

    private static string TimeOf(long ms) => DateTimeOffset
        .FromUnixTimeMilliseconds(Math.Clamp(ms, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
