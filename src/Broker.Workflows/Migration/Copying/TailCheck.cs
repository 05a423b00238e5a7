using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// Checks that the source's log continues the target's. A truncation removes the end of a log, so it suffices to
/// compare the batches at the target's last offset.
/// </summary>
internal static class TailCheck
{
    private const string Remedy = "delete the topic in the target, and copy it again";

    public static string Diverged(long end) => $"the clusters have different records before offset {end}, as after a "
        + $"truncation of the source; {Remedy}";

    /// <exception cref="InvalidDataException">The source no longer has what was copied from it.</exception>
    public static async Task<LogEnds> RunAsync(ClusterRoutes source, ClusterRoutes target, TopicPartition partition)
    {
        // The target first, because a running copy advances it.
        (Route from, Route to) = (source.Find(partition), target.Find(partition));
        long copied = await target.OffsetAsync(to, ClusterRoutes.Latest);
        LogEnds ends = new(
            from, to, copied, await source.OffsetAsync(from, ClusterRoutes.Earliest),
            await source.OffsetAsync(from, ClusterRoutes.Latest, Isolation.ReadCommitted),
            await source.OffsetAsync(from, ClusterRoutes.Latest));
        if (copied > ends.HighWatermark)
        {
            throw new InvalidDataException($"the source was truncated: it ends at offset {ends.HighWatermark}, and "
                + $"the copy at {copied}; {Remedy}");
        }

        if (copied > ends.LogStart && await target.FetchOneAsync(to, copied - 1) is { } copy)
        {
            FetchResponse.PartitionData original = await source.FetchOneAsync(from, copied - 1)
                ?? throw new RequestException(ErrorCode.OffsetNotAvailable, "the source's log start has moved");
            bool? matches = Matches(original, copy, copied);
            return matches == false
                ? throw new InvalidDataException(Diverged(copied))
                : ends with { IsTailCompacted = matches is null };
        }

        return ends;
    }

    /// <summary>Null if the source's compaction has left nothing of the batch to compare.</summary>
    internal static bool? Matches(FetchResponse.PartitionData source, FetchResponse.PartitionData target, long end)
    {
        if (SourceBatches.Read(target).Take(1).ToArray() is not [var copy])
            throw new RequestException(ErrorCode.OffsetNotAvailable, "the target has not served its last batch yet");

        // Only committed records were copied, so an open transaction cannot include them.
        if (SourceBatches.Read(source).Take(1).ToArray() is not [var original])
        {
            return source.LastStableOffset < end ? false
                : source.LastStableOffset == end ? null
                : throw new RequestException(ErrorCode.OffsetNotAvailable, "the source has not served a batch yet");
        }

        if (original.Header.BaseOffset.Value >= end)
            return null;
        if (original.Header.NextOffset.Value != end)
            return false;
        if (original.Header.RecordCount == 0)
            return null;
        return original.IsCommitted
            ? IsSubset(original.Bytes, copy.Bytes)
            : copy.Header.RecordCount == 0 && copy.Header.MaxTimestamp == original.Header.MaxTimestamp;
    }

    private static bool IsSubset(ReadOnlyMemory<byte> original, ReadOnlyMemory<byte> copy)
    {
        using RecordBatchReader some = new(), all = new();
        some.Open(original);
        all.Open(copy);
        while (some.TryRead(out RecordView wanted))
        {
            RecordView found;
            do
            {
                if (!all.TryRead(out found))
                    return false;
            }
            while (PlaceOf(all, found).Offset < PlaceOf(some, wanted).Offset);

            if (PlaceOf(all, found) != PlaceOf(some, wanted)
                || (found.HasKey, found.HasValue) != (wanted.HasKey, wanted.HasValue)
                || !found.Key.SequenceEqual(wanted.Key) || !found.Value.SequenceEqual(wanted.Value)
                || !found.HeaderBytes.SequenceEqual(wanted.HeaderBytes))
            {
                return false;
            }
        }

        return true;

        static (Offset Offset, long Timestamp) PlaceOf(RecordBatchReader batch, in RecordView record) => (
            batch.Header.BaseOffset + record.OffsetDelta,
            batch.Header.Attributes.IsLogAppendTime
                ? batch.Header.MaxTimestamp
                : batch.Header.BaseTimestamp + record.TimestampDelta);
    }
}

/// <param name="Copied">The target's end offset. The other offsets are the source's.</param>
internal sealed record LogEnds(
    Route Source, Route Target, long Copied, long LogStart, long LastStable, long HighWatermark)
{
    /// <summary>Only a <see cref="KeyCheck"/> can show that the source was not truncated.</summary>
    public bool IsTailCompacted { get; init; }
}
