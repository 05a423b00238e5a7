using Broker.Model;

namespace Broker.Workflows.Migration.Records;

/// <summary>The committed records of a partition, between bounds that were read once.</summary>
/// <param name="End">The last stable offset.</param>
internal abstract record RecordLog(long Start, long End, long HighWatermark)
{
    public bool IsTrimmed => Start > 0;

    public bool HasOpenTransaction => HighWatermark > End;

    public bool IsCompacted { get; init; }

    /// <summary>The offsets that a recovery has skipped.</summary>
    public OffsetGaps Gaps { get; init; } = OffsetGaps.None;

    /// <summary>Retention may have deleted records with earlier timestamps.</summary>
    public long ExpiredBefore { get; init; } = long.MinValue;

    /// <summary>Compaction may have removed tombstones with earlier timestamps.</summary>
    public long TombstonesExpiredBefore { get; init; } = long.MinValue;

    public long RetentionBytes { get; init; } = -1;

    /// <exception cref="LogChangedException">The records were deleted meanwhile.</exception>
    public IAsyncEnumerable<Fingerprint> Read(long from = 0, long to = long.MaxValue) =>
        Math.Max(from, Start) < Math.Min(to, End)
            ? Fetch(Math.Max(from, Start), Math.Min(to, End))
            : AsyncEnumerable.Empty<Fingerprint>();

    /// <summary>An offset before which all records have earlier timestamps.</summary>
    public async Task<long> SeekAsync(long timestamp) =>
        timestamp <= 0 ? Start : Math.Clamp(await LookUpAsync(timestamp), Start, End);

    public ValueTask<Fingerprint?> FirstAsync(long from = 0) => Read(from).FirstOrDefaultAsync();

    public async Task<Fingerprint?> LastAsync() => await FirstAsync((await RewindAsync(End, 1)).Offset);

    /// <summary>The records with this content and timestamp.</summary>
    public async IAsyncEnumerable<Fingerprint> Find(Fingerprint record)
    {
        await foreach (Fingerprint each in Read(await SeekAsync(record.Timestamp)).Where(record.Matches))
            yield return each;
    }

    /// <summary>
    /// Where the last <paramref name="count"/> records before an offset start, and how many it lacks.
    /// </summary>
    public async Task<(long Offset, long Lacking)> RewindAsync(long end, long count)
    {
        // Markers, aborted records and compaction leave gaps, so it counts backwards in growing windows.
        for (long slack = 16; count > 0 && end > Start; slack *= 4)
        {
            long from = Math.Max(Start, Gaps.Before(end, count + slack));
            long found = await Read(from, end).LongCountAsync();
            if (found > count)
                return (await SkipAsync(from, found - count), 0);
            (count, end) = (count - found, from);
        }

        return (end, count);
    }

    /// <summary>The offset of the record that follows <paramref name="count"/> others.</summary>
    public async Task<long> SkipAsync(long from, long count) =>
        (await Read(from).FirstOrDefaultAsync(_ => count-- == 0))?.Offset ?? throw new LogChangedException();

    /// <summary>The offset of the last record of an aborted transaction, from this offset on.</summary>
    public virtual Task<long?> LastAbortedAsync(long from) => Task.FromResult<long?>(null);

    protected abstract IAsyncEnumerable<Fingerprint> Fetch(long from, long to);

    protected abstract Task<long> LookUpAsync(long timestamp);
}

internal sealed class LogChangedException()
    : IOException("retention or compaction removed records while they were read; try again");
