namespace Broker.Workflows.Migration.Records;

/// <summary>The end of a source partition that its copy did not get before the cutover.</summary>
/// <param name="Offset">The first offset that may be missing.</param>
/// <param name="IsCertain">False if retention or compaction has removed the records that would show it.</param>
internal sealed record UncopiedTail(long Offset, bool IsCertain)
{
    /// <summary>
    /// The target has a prefix of the source at the same offsets, followed by records of its own. Null if that prefix
    /// has all records.
    /// </summary>
    /// <param name="limit">The tail has at most this many offsets.</param>
    public static async Task<UncopiedTail?> FindAsync(LogPair pair, long limit)
    {
        (RecordLog source, RecordLog target) = pair;
        long low = Math.Max(0, source.HighWatermark - limit);
        if (await source.LastAsync() is not { } last || last.Offset < low)
        {
            return source.HasOpenTransaction ? new(source.End, IsCertain: true)
                : source.Start > low ? new(low, IsCertain: target.HighWatermark < source.Start)
                : null;
        }

        if (await IsCopiedAsync(last))
            return source.HasOpenTransaction ? new(source.End, IsCertain: true) : null;
        for (long high = last.Offset; low < high;)
        {
            long middle = low + ((high - low) / 2);
            if (await source.FirstAsync(Math.Max(middle, target.Start)) is { } probe && await IsCopiedAsync(probe))
                low = probe.Offset + 1;
            else
                high = middle;
        }

        bool mayBeRemoved = last.Offset < target.Start
            || (target.IsCompacted && last.Offset < target.End && await CopyOfAsync(last) is null);
        return new(low, !mayBeRemoved);

        async Task<bool> IsCopiedAsync(Fingerprint record) =>
            await CopyOfAsync(record) is { } copy && record.Matches(copy);

        ValueTask<Fingerprint?> CopyOfAsync(Fingerprint record) =>
            target.Read(record.Offset, record.Offset + 1).FirstOrDefaultAsync();
    }
}
