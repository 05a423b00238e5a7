using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Partitions.Reading;

/// <summary>
/// One lookup by timestamp across remote storage and the local log. It throws <see cref="RemoteReadException"/>, and
/// <see cref="TimeoutException"/> if the disk is hung.
/// </summary>
internal sealed class TieredLookUp(IRemoteLog log, IPartitionReplica replica, PartitionResources resources)
{
    private static readonly TimeSpan RemoteTimeout = TimeSpan.FromSeconds(10);

    private readonly BatchTimestamps _timestamps = new(resources.Limits);
    private readonly long _started = resources.Time.GetTimestamp();

    private RecordLookUp Local => new(resources.DiskReads, _timestamps.Rules);

    private DiskReads Scans => resources.Decompression ?? resources.DiskReads;

    /// <summary>The first record at or after the timestamp.</summary>
    public async Task<RecordLookUp.Found?> FindAsync(long timestamp, Offset limit)
    {
        Offset from = Offset.Zero;
        while (true)
        {
            while (IsRemote(from, limit))
            {
                RemoteOutcome block = await RunAsync(remote => remote.FindBlock(log, timestamp, Clamp(from)));
                from = block.Next;
                if (block.BlockEnd is not { } end || !IsRemote(from, limit))
                    continue;
                using LogSlices batches = await ReadAsync(from, Offset.Min(end, limit));
                if (await Scans.RunAsync(() => Scan(batches, timestamp)) is { } found)
                    return found;
                from = end;
            }

            // The local search misses whatever is evicted while it runs.
            RecordLookUp.Found? local = await Local.FindAsync(replica, timestamp, limit);
            if (!IsRemote(from, limit))
                return local;
        }
    }

    /// <summary>The first record with the largest timestamp.</summary>
    public async Task<RecordLookUp.Found?> FindMaxAsync(Offset limit)
    {
        // The local part comes first, so that records evicted meanwhile are in the remote part.
        RecordLookUp.Found? local = await Local.FindMaxAsync(replica, limit);
        if (!IsRemote(Offset.Zero, limit))
            return local;

        RemoteOutcome whole = await RunAsync(remote => remote.FindMaxTimestamp(log, log.LogStart));
        long max = Math.Max(whole.MaxTimestamp, local?.Timestamp ?? -1);
        if (whole.BlockEnd is { } end)
        {
            using LogSlices batches = await ReadAsync(Offset.Zero, Offset.Min(end, limit));
            max = Math.Max(max, await Scans.RunAsync(() => batches.Pieces.Max(TimestampOf) ?? -1));
        }

        // If no record has that timestamp, it belonged to a deleted record of the first batch.
        return max < 0 ? local : await FindAsync(max, limit) ?? new RecordLookUp.Found(log.LogStart, max);

        long? TimestampOf(ReadOnlyMemory<byte> batch) => _timestamps.MaxOf(batch);
    }

    private Offset Clamp(Offset offset) => Offset.Max(offset, log.LogStart);

    // The local start is read first: a deletion moves both, and must not look like a remote part.
    private bool IsRemote(Offset from, Offset limit) => Offset.Min(log.LocalStart, limit) > Clamp(from);

    private RecordLookUp.Found? Scan(LogSlices batches, long timestamp)
    {
        foreach (ReadOnlyMemory<byte> batch in batches.Pieces)
        {
            Offset from = log.LogStart;
            if (RecordBatchHeader.Read(batch.Span).NextOffset > from && _timestamps.MaxOf(batch) >= timestamp
                && Local.FindRecord(batch, timestamp, ref from) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private async Task<LogSlices> ReadAsync(Offset from, Offset end)
    {
        var batches = new LogSlices();
        await RunAsync(remote => remote.Read(log, new ReadRange(Clamp(from), end, int.MaxValue), batches));
        return batches;
    }

    private async Task<RemoteOutcome> RunAsync(Func<IRemoteReads, RemoteOutcome> call)
    {
        while (true)
        {
            RemoteOutcome outcome = resources.RemoteReads is { } remote ? call(remote) : RemoteOutcome.NotConfigured;
            if (outcome.Download is not { } download)
                return outcome.IsDone ? outcome : throw new RemoteReadException(outcome.Fault, outcome.Message!);

            TimeSpan left = RemoteTimeout - resources.Time.GetElapsedTime(_started);
            if (left <= TimeSpan.Zero || !await download.WithinAsync(left, resources.Time, CancellationToken.None))
                throw new RemoteReadException(PartitionFault.TimedOut, "Remote storage did not respond in time.");
        }
    }
}

internal sealed class RemoteReadException(PartitionFault fault, string message) : Exception(message)
{
    public PartitionFault Fault => fault;
}
