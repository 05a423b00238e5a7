namespace Broker.Workflows.Migration.Records;

/// <summary>A partition in both clusters. The target's bounds were read first, so its copy is never ahead.</summary>
internal sealed record LogPair(RecordLog Source, RecordLog Target)
{
    public const string Ambiguous =
        "identical records make it uncertain how far the copy has got; wait for MirrorMaker, and try again";

    /// <summary>More than a record's share of its batch header and transaction marker, in bytes.</summary>
    private const int RecordOverhead = 160;

    /// <summary>Reads how far MirrorMaker has copied; null if it has recorded nothing.</summary>
    public Func<Task<MirrorPosition?>> Mirrored { get; init; } = () => Task.FromResult<MirrorPosition?>(null);

    /// <summary>Reads the source's bounds again; null if they cannot change.</summary>
    public Func<Task<RecordLog>>? ReopenSource { get; init; }

    /// <summary>The source offset before which all groups have read a queue.</summary>
    public long FinishedBefore { get; init; }

    public bool IsCompacted => Source.IsCompacted || Target.IsCompacted;

    /// <summary>The newest record that both logs have; null unless it is the last one of either.</summary>
    public async Task<CommonRecord?> FindLastCommonAsync() =>
        await LocateAsync(await Source.LastAsync()) ?? await LocateAsync(await Target.LastAsync());

    /// <summary>
    /// Whether something other than its content shows that a record was copied to before this offset.
    /// </summary>
    /// <param name="isLikely">Decides if MirrorMaker has recorded nothing.</param>
    public async Task<bool> WasCopiedAsync(Fingerprint record, long targetEnd, bool isLikely = false) =>
        await Mirrored() is { } mirrored
            ? mirrored.Offset >= record.Offset && !Target.HasOpenTransaction
            : isLikely || Target.Start + await Target.Read(0, targetEnd).LongCountAsync() == record.Offset + 1;

    /// <summary>
    /// Tests whether the target's retention explains the absence of one of the source's oldest records.
    /// </summary>
    public async Task<Predicate<Fingerprint>> ReadExpiryAsync()
    {
        // Retention by size leaves about its limit, so a much smaller log was cut by something else.
        long size = 0;
        bool isFull = Target is { IsTrimmed: true, RetentionBytes: >= 0 } && (Target.RetentionBytes < RecordOverhead
            || await Target.Read().AnyAsync(each => (size += each.Size + RecordOverhead) >= Target.RetentionBytes / 2));
        return record =>
            Target.IsTrimmed && (isFull || record.Timestamp < Target.ExpiredBefore || record.Offset < FinishedBefore);
    }

    /// <summary>Leaves out earlier records, but never the last one, which shows how far the copy has got.</summary>
    public async Task<LogPair> SinceAsync(long timestamp)
    {
        if (await FindLastCommonAsync() is not { } last)
            return this;

        // One earlier record shows that no identical ones were cut off. The target gets a margin for duplicates.
        long first = await Source.SeekAsync(Math.Min(timestamp, last.Source.Timestamp));
        long start = (await Source.RewindAsync(first, 1)).Offset;
        long count = await Source.Read(start, last.Source.Offset + 1).LongCountAsync();
        long from = (await Target.RewindAsync(last.Target.Offset + 1, 2 * count)).Offset;
        return this with { Source = Source with { Start = start }, Target = Target with { Start = from } };
    }

    private static ValueTask<(long Count, Fingerprint? Last)> CountAsync(IAsyncEnumerable<Fingerprint> records) =>
        records.AggregateAsync((Count: 0L, Last: (Fingerprint?)null), (sum, each) => (sum.Count + 1, each));

    private async Task<CommonRecord?> LocateAsync(Fingerprint? record)
    {
        if (record is null || await CountAsync(Source.Find(record)) is not (var originals, { } original))
            return null;

        // A search by time can read all of the target, whose markers have the time of the copy.
        (long copies, Fingerprint? copy) = originals == 1 && await Target.LastAsync() is { } end && record.Matches(end)
            ? (1L, end)
            : await CountAsync(Target.Find(record));
        if (copy is null)
            return null;

        // Counting identical records proves nothing if the source may have deleted some of them.
        bool hasAll = !Source.IsCompacted
            && (!Source.IsTrimmed || (await Source.FirstAsync())?.Timestamp < record.Timestamp);
        bool isCertain = (hasAll && (originals == copies || originals == 1))
            || await WasCopiedAsync(original, copy.Offset + 1, isLikely: originals == 1 && copies == 1);
        return new(original, copy, isCertain);
    }
}

/// <param name="IsCertain">False if the target's record may be the copy of an earlier, identical one.</param>
internal sealed record CommonRecord(Fingerprint Source, Fingerprint Target, bool IsCertain);
