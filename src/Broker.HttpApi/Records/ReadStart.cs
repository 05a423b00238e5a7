using System.Globalization;
using Broker.Client;
using Broker.Client.Groups;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.HttpApi.Records;

/// <summary>The parameters that select where a read begins.</summary>
internal sealed record ReadStart(int? Partition, string? From, string? Time, string? Cursor)
{
    public Isolation Isolation { get; init; }

    public async Task<ReadCursor> ResolveAsync(ApiCall call, TopicImage topic, string defaultFrom)
    {
        if ((From is not null && Time is not null) || (Cursor is not null && (Partition, From, Time) != default))
        {
            throw ProblemException.Invalid(
                "The start is given more than once.", "Pass from or time, optionally with partition; or only cursor.");
        }

        if (Cursor is not null)
            return ReadCursor.Parse(Cursor);
        TopicPartition[] partitions = Partition is { } only
            ? [new(topic.Name, Inputs.Partition(topic, only))]
            : [.. Enumerable.Range(0, topic.Partitions.Count).Select(index => new TopicPartition(topic.Name, index))];
        return new ReadCursor(topic.Id, Partition, [.. await OffsetsAsync(call, partitions, From ?? defaultFrom)]);
    }

    private async Task<IEnumerable<long>> OffsetsAsync(ApiCall call, TopicPartition[] partitions, string from)
    {
        Task<long[]> AtAsync(StartPosition position) => LookUpAsync(call, partitions, position, Isolation);
        if (Time is not null)
        {
            // The ends come first, so that a record written in between is not skipped.
            StartPosition time = StartPosition.From(Inputs.Time("time", Time));
            return (await AtAsync(StartPosition.Latest)).Zip(await AtAsync(time), (end, at) => at < 0 ? end : at);
        }

        if (from is "earliest" or "latest")
            return await AtAsync(from == "earliest" ? StartPosition.Earliest : StartPosition.Latest);
        if (!long.TryParse(from, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset))
            throw Inputs.Invalid("from", from, "earliest, latest, an offset, or -N for the last N");
        if (offset >= 0 && partitions.Length == 1)
            return [offset];
        return (await AtAsync(StartPosition.Earliest)).Zip(
            await AtAsync(StartPosition.Latest),
            (start, end) => Math.Max(start, Math.Min(offset < 0 ? end + offset : offset, end)));
    }

    public static async Task<long[]> LookUpAsync(
        ApiCall call, TopicPartition[] partitions, StartPosition position,
        Isolation isolation = Isolation.ReadUncommitted)
    {
        LogBounds bounds = isolation == Isolation.ReadCommitted ? call.Lease.StableBounds : call.Lease.Bounds;
        IReadOnlyDictionary<TopicPartition, Offset> found = await bounds.FindAsync(partitions, position, call.Token);
        return Array.ConvertAll(partitions, partition => found.TryGetValue(partition, out Offset offset)
            ? offset.Value
            : throw NoLeader(partition));
    }

    public static ProblemException NoLeader(TopicPartition partition) => new(
        503, ErrorText.NameOf(ErrorCode.LeaderNotAvailable), $"{partition} has no reachable leader.",
        "Retry, read another partition with partition=N, or see /api/v1/health.");
}
