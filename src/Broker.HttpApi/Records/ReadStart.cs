using System.Globalization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model;
using Broker.Server.Routing;

namespace Broker.HttpApi.Records;

/// <summary>The parameters that select where a read begins.</summary>
internal sealed record ReadStart(int? Partition, string? From, string? Time, string? Cursor)
{
    public ReadIsolation Isolation { get; init; }

    public async Task<ReadCursor> ResolveAsync(ApiCall call, Destination topic, string defaultFrom)
    {
        if ((From is not null && Time is not null) || (Cursor is not null && (Partition, From, Time) != default))
        {
            throw ProblemException.Invalid(
                "The start is given more than once.", "Pass from or time, optionally with partition; or only cursor.");
        }

        if (Cursor is not null)
            return ReadCursor.Parse(Cursor);
        if (Partition is { } only)
            Inputs.Partition(topic.Name, topic.Partitions, only);
        return new ReadCursor(topic.Id, Partition, [.. await OffsetsAsync(call, topic, From ?? defaultFrom)]);
    }

    private async Task<IEnumerable<long>> OffsetsAsync(ApiCall call, Destination topic, string from)
    {
        async Task<long[]> AtAsync(long timestamp)
        {
            (ReadPosition[]? found, RouteError? error) = await call.Session.FindOffsetsAsync(
                topic, timestamp, Isolation == ReadIsolation.ReadCommitted, Partition);
            call.Require(error);
            return Array.ConvertAll(found!, position => position.Offset);
        }

        if (Time is not null)
        {
            // The ends come first, so that a record written in between is not skipped.
            long time = Math.Max(0, Inputs.Time("time", Time).ToUnixTimeMilliseconds());
            return (await AtAsync(ReadPosition.Latest)).Zip(await AtAsync(time), (end, at) => at < 0 ? end : at);
        }

        if (from is "earliest" or "latest")
            return await AtAsync(from == "earliest" ? ReadPosition.Earliest : ReadPosition.Latest);
        if (!long.TryParse(from, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset))
            throw Inputs.Invalid("from", from, "earliest, latest, an offset, or -N for the last N");
        if (offset >= 0 && (Partition is not null || topic.Partitions == 1))
            return [offset];
        long[] starts = await AtAsync(ReadPosition.Earliest);
        return (await AtAsync(ReadPosition.Latest)).Select((end, i) =>
        {
            OffsetGaps gaps = call.Services.Cluster.Image.GapsOf(new PartitionId(topic.Id, Partition ?? i));
            return Math.Max(starts[i], offset < 0 ? gaps.Before(end, -Math.Max(offset, -end)) : Math.Min(offset, end));
        });
    }
}

internal enum ReadIsolation
{
    ReadUncommitted,
    ReadCommitted,
}
