namespace Broker.Cli.Migration.Records;

/// <summary>A partition in both clusters. The target's bounds were read first, so its copy is never ahead.</summary>
internal sealed record LogPair(RecordLog Source, RecordLog Target)
{
    public const string Ambiguous =
        "identical records make it uncertain how far the copy has got; wait for MirrorMaker, and try again";

    /// <summary>More than a record's share of its batch header and transaction marker, in bytes.</summary>
    private const int RecordOverhead = 160;

    /// <summary>Reads the last source offset that MirrorMaker has recorded as copied; null if there is none.</summary>
    public Func<Task<long?>> MirroredOffset { get; init; } = () => Task.FromResult<long?>(null);

    /// <summary>The source offset before which the jobs of a queue are finished.</summary>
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
        await MirroredOffset() is { } mirrored
            ? mirrored >= record.Offset && !Target.HasOpenTransaction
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

    private static ValueTask<(long Count, Fingerprint? Last)> CountAsync(IAsyncEnumerable<Fingerprint> records) =>
        records.AggregateAsync((Count: 0L, Last: (Fingerprint?)null), (sum, each) => (sum.Count + 1, each));

    private async Task<CommonRecord?> LocateAsync(Fingerprint? record)
    {
        if (record is null || await CountAsync(Target.Find(record)) is not (var copies, { } copy)
            || await CountAsync(Source.Find(record)) is not (var originals, { } original))
        {
            return null;
        }

        // Counting identical records proves nothing if the source may have deleted some of them.
        bool hasAll = !Source.IsTrimmed || (await Source.FirstAsync())?.Timestamp < record.Timestamp;
        bool isCertain = (hasAll && (originals == copies || originals == 1))
            || await WasCopiedAsync(original, copy.Offset + 1, isLikely: originals == 1 && copies == 1);
        return new(original, copy, isCertain);
    }
}

/// <param name="IsCertain">False if the target's record may be the copy of an earlier, identical one.</param>
internal sealed record CommonRecord(Fingerprint Source, Fingerprint Target, bool IsCertain);
