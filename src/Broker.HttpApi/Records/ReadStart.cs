using System.Globalization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model;
using Broker.Server.Routing;

namespace Broker.HttpApi.Records;

/// <summary>The parameters that select where a read begins.</summary>
internal sealed record ReadStart(int? Partition, string? From, string? Time, string? Cursor)
{
    private const int MaxLookups = 64;

    public ReadIsolation Isolation { get; init; }

    /// <summary>Whether to leave out the partitions that cannot be read now, unless that is all of them.</summary>
    public bool SkipsUnavailable { get; init; }

    /// <summary>The only partitions to read, each with the offset that counts as its end. Null for no limit.</summary>
    public Dictionary<int, long>? Ends { get; init; }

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
        foreach (int listed in Ends?.Keys.AsEnumerable() ?? [])
            Inputs.Partition(topic.Name, topic.Partitions, listed);

        int[] all = Partition is { } one ? [one] : [.. Enumerable.Range(0, topic.Partitions)];
        int[] wanted = Array.FindAll(all, index => Ends?.ContainsKey(index) != false);
        int[] readable = SkipsUnavailable ? Array.FindAll(wanted, index => IsReadable(call, topic, index)) : wanted;
        List<RecordPosition>? earlier = From is ['-', ..] ? [] : null;
        int[] read = readable is [] ? wanted : readable;
        var offsets = read.Zip(await OffsetsAsync(call, topic, read, From ?? defaultFrom, earlier)).ToDictionary();
        return new ReadCursor(topic.Id, Partition, [.. all.Select(OffsetOf)]) { Earlier = earlier };

        long OffsetOf(int index) => offsets.GetValueOrDefault(
            index, Ends?.ContainsKey(index) == false ? ReadCursor.Excluded : ReadCursor.Skipped);
    }

    private static bool IsReadable(ApiCall call, Destination topic, int partition) =>
        call.Services.Cluster.Image.FindTopic(topic.Id) is not { } image
        || call.Services.Cluster.ReaderOf(image, partition).Leader != BrokerId.None;

    private async Task<long[]> OffsetsAsync(
        ApiCall call, Destination topic, int[] partitions, string from, List<RecordPosition>? earlier)
    {
        Task<long[]> AtAsync(long timestamp) => FindAsync(call, topic, partitions, timestamp);

        if (Time is not null)
        {
            // The ends come first, so that a record written in between is not skipped.
            long time = Math.Max(0, Inputs.Time("time", Time).ToUnixTimeMilliseconds());
            return [.. (await AtAsync(ReadPosition.Latest)).Zip(await AtAsync(time), (end, at) => at < 0 ? end : at)];
        }

        if (from is "earliest" or "latest")
            return await AtAsync(from == "earliest" ? ReadPosition.Earliest : ReadPosition.Latest);
        if (!long.TryParse(from, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset))
            throw Inputs.Invalid("from", from, "earliest, latest, an offset, or -N for the last N");
        if (offset >= 0 && (Partition is not null || topic.Partitions == 1))
            return [offset];
        long[] starts = await AtAsync(ReadPosition.Earliest);
        long[] found = await AtAsync(ReadPosition.Latest);
        foreach ((int i, int partition) in partitions.Index())
        {
            OffsetGaps gaps = call.Services.Cluster.Image.GapsOf(new PartitionId(topic.Id, partition));
            long end = Math.Min(found[i], Ends?[partition] ?? long.MaxValue);
            found[i] = Math.Max(
                starts[i], offset < 0 ? gaps.Before(end, -Math.Max(offset, -end)) : Math.Min(offset, end));
            if (found[i] > starts[i])
                earlier?.Add(new(partition, found[i]));
        }

        return found;
    }

    /// <summary>A lookup of all partitions fails if one is unavailable, so a part is looked up one by one.</summary>
    private async Task<long[]> FindAsync(ApiCall call, Destination topic, int[] partitions, long timestamp)
    {
        int?[] lookups = partitions.Length == topic.Partitions ? [null] : [.. partitions.Cast<int?>()];
        List<long> offsets = [];
        foreach (int?[] batch in lookups.Chunk(MaxLookups))
        {
            var results = await Task.WhenAll(batch.Select(partition => call.Session.FindOffsetsAsync(
                topic, timestamp, Isolation == ReadIsolation.ReadCommitted, partition)));
            foreach ((ReadPosition[]? found, RouteError? error) in results)
            {
                call.Require(error);
                offsets.AddRange(found!.Select(position => position.Offset));
            }
        }

        return [.. offsets];
    }
}

internal enum ReadIsolation
{
    ReadUncommitted,
    ReadCommitted,
}
