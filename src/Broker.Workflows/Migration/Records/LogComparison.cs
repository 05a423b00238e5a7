namespace Broker.Workflows.Migration.Records;

/// <summary>
/// Finds the first difference between a partition and its copy that retention and compaction do not explain.
/// </summary>
internal sealed class LogComparison(LogPair pair)
{
    private RecordLog Source => pair.Source;

    private RecordLog Target => pair.Target;

    public async Task<LogResult> RunAsync()
    {
        LogResult result = await CompareInOrderAsync();
        CommonRecord? last = Source.IsTrimmed || Target.IsTrimmed || pair.IsCompacted
            ? await pair.FindLastCommonAsync()
            : null;

        // The source may have compacted away the last record that was copied.
        if (result.Mismatch is not null && last is null && Source.IsCompacted && await pair.Mirrored() is { } mirrored
            && await Source.FirstAsync(mirrored.Offset + 1) is { } uncopied)
        {
            return result with { Mismatch = Mismatch.Between(uncopied, null) };
        }

        if (result.Mismatch is not null && pair.IsCompacted)
        {
            // If neither log has been compacted yet, the first comparison gets further, and is more precise.
            LogResult byKey = await CompactedComparison.RunAsync(pair, last, (_, _) => { });
            result = byKey.Mismatch is null || byKey.Matched > result.Matched ? byKey : result;
        }

        return result with
        {
            Mismatch = result.Mismatch is { } found ? await ExplainAsync(found, last)
                : last is { IsCertain: false } ? new(LogPair.Ambiguous, last.Source, last.Target) { IsLag = true }
                : null,
        };
    }

    /// <summary>
    /// The records from this one on that have its timestamp, and how many of them are identical to it.
    /// </summary>
    private static ValueTask<(long Length, long Copies)> MeasureRunAsync(RecordLog log, Fingerprint first) =>
        log.Read(first.Offset).TakeWhile(each => each.Timestamp == first.Timestamp).AggregateAsync(
            (Length: 0L, Copies: 0L), (sum, each) => (sum.Length + 1, sum.Copies + (first.Matches(each) ? 1 : 0)));

    private async Task<LogResult> CompareInOrderAsync()
    {
        if (!Source.IsTrimmed && !Target.IsTrimmed)
            return await CompareFromAsync(0, 0);
        (Fingerprint? source, Fingerprint? target) = (await Source.FirstAsync(), await Target.FirstAsync());
        if (source is not null && Source.IsTrimmed && await Target.Find(source).FirstOrDefaultAsync() is { } copy)
            return await CompareFromAsync(source, copy);
        if (target is not null && Target.IsTrimmed && await Source.Find(target).FirstOrDefaultAsync() is { } original)
            return await CompareFromAsync(original, target);

        // The logs do not overlap. The target's records may all be older, or may all have expired.
        long from = target is null && Target.IsTrimmed ? Source.End : 0;
        return await CompareFromAsync(from, Source.IsTrimmed ? Target.End : 0);
    }

    /// <summary>
    /// A log may have been cut among identical records, so that the first match is too early. The logs are then aligned
    /// where the timestamp changes, unless that would skip a repeated series of distinct records: those are duplicates.
    /// </summary>
    private async Task<LogResult> CompareFromAsync(Fingerprint source, Fingerprint target)
    {
        LogResult first = await CompareFromAsync(source.Offset, target.Offset);
        if (first.Mismatch is null)
            return first;
        var (inSource, inTarget) = (await MeasureRunAsync(Source, source), await MeasureRunAsync(Target, target));
        long surplus = inTarget.Length - inSource.Length;
        LogResult second = surplus switch
        {
            > 0 when Source.IsTrimmed && (first.Matched <= 1 || inSource.Copies > 1) =>
                await CompareFromAsync(source.Offset, await Target.SkipAsync(target.Offset, surplus)),
            < 0 when Target.IsTrimmed =>
                await CompareFromAsync(await Source.SkipAsync(source.Offset, -surplus), target.Offset),
            _ => first,
        };
        return second.Mismatch is null || second.Matched > first.Matched ? second : first;
    }

    private async Task<LogResult> CompareFromAsync(long sourceOffset, long targetOffset)
    {
        // A log cannot have deleted more records than it has offsets before its start.
        long expired = 0, older = 0;
        Predicate<Fingerprint> hasExpired = await pair.ReadExpiryAsync();
        if (await Source.Read(0, sourceOffset).FirstOrDefaultAsync(r => !hasExpired(r) || ++expired > Target.Start)
            is { } lost)
        {
            return new(0, sourceOffset == Source.End ? Mismatch.Between(lost, null) : Mismatch.Missing(lost));
        }

        if (await Target.Read(0, targetOffset).FirstOrDefaultAsync(_ => ++older > Source.Start) is { } extra)
            return new(0, Mismatch.Between(await Source.FirstAsync(sourceOffset), extra) ?? Mismatch.Extra(extra));

        await using var sources = Source.Read(sourceOffset).GetAsyncEnumerator();
        await using var targets = Target.Read(targetOffset).GetAsyncEnumerator();
        for (long matched = 0; ; matched++)
        {
            Fingerprint? source = await sources.MoveNextAsync() ? sources.Current : null;
            Mismatch? mismatch = Mismatch.Between(source, await targets.MoveNextAsync() ? targets.Current : null);
            if (mismatch is not null || source is null)
                return new(matched, mismatch) { OnlyInSource = expired, OnlyInTarget = older };
        }
    }

    private async Task<Mismatch> ExplainAsync(Mismatch found, CommonRecord? last)
    {
        if (found is { IsLag: true, Source: { } next } && last?.Source.Offset > next.Offset && last!.IsCertain)
            return Mismatch.Missing(next);
        if (found.Target is not { } target || await Source.Find(target).LastOrDefaultAsync() is not { } original)
            return found;
        if (found.Source is { } source && original.Offset > source.Offset)
            return await Target.Find(source).AnyAsync() ? found : Mismatch.Missing(source) with { Target = target };
        return found with
        {
            Message = $"the record at target offset {target.Offset} is a duplicate of source offset {original.Offset}",
        };
    }
}
