namespace Broker.Workflows.Migration.Records;

/// <summary>
/// Compares a partition with its running copy, which keeps the offsets and neither compacts nor expires. It reads the
/// source once, so the source's compaction can remove records at any time without changing the result.
/// </summary>
internal static class SameOffsetComparison
{
    /// <summary>How often it reads on in the source, whose compaction may have overtaken the last reading.</summary>
    private const int Rounds = 4;

    /// <param name="from">Earlier offsets are not compared.</param>
    public static async Task<LogResult> RunAsync(LogPair pair, long from = 0)
    {
        (RecordLog source, RecordLog target) = pair;
        using Orphans orphans = new();
        await using IAsyncEnumerator<Fingerprint> originals = source.Read(from).GetAsyncEnumerator();
        Fingerprint? next = await NextAsync();
        long matched = 0, removed = 0;
        await foreach (Fingerprint copy in target.Read(from))
        {
            bool isKept = next?.Offset == copy.Offset, hasExpired = copy.Offset < source.Start;
            Mismatch? mismatch = next?.Offset < copy.Offset ? Mismatch.Missing(next)
                : isKept ? Mismatch.Between(next, copy)
                : hasExpired || (source.IsCompacted && copy.Offset < source.End) ? null
                : Mismatch.Extra(copy);
            if (mismatch is not null)
                return new(matched, mismatch);
            orphans.Set(copy, !isKept && !hasExpired && copy is { IsTombstone: false, IsKeyless: false });
            if (isKept)
                (matched, next) = (matched + 1, await NextAsync());
            else
                removed++;
        }

        return new(
            matched,
            next?.Offset < target.End ? Mismatch.Missing(next)
            : await FindOrphanAsync(pair, orphans) is { } orphan ? Mismatch.Extra(orphan)
            : Mismatch.Between(next, null))
        {
            OnlyInTarget = removed,
        };

        async ValueTask<Fingerprint?> NextAsync() => await originals.MoveNextAsync() ? originals.Current : null;
    }

    /// <summary>Compaction removes a record only for a later one of its key, which may not be copied yet.</summary>
    private static async Task<Fingerprint?> FindOrphanAsync(LogPair pair, Orphans orphans)
    {
        RecordLog source = pair.Source;
        for (long round = 0, from = pair.Target.End; round < Rounds && orphans.Count > 0; round++)
        {
            await foreach (Fingerprint record in source.Read(from))
                orphans.Set(record, isOrphan: false);
            (from, source) = (source.End, pair.ReopenSource is { } reopen ? await reopen() : source);
        }

        return orphans.Count == 0 ? null : await pair.Target.Read(source.Start).FirstOrDefaultAsync(orphans.Contains);
    }

    /// <summary>The last records of their keys so far, if only the target has them.</summary>
    private sealed class Orphans : IDisposable
    {
        private readonly KeyTable _keys = new();

        public long Count { get; private set; }

        public bool Contains(Fingerprint record) =>
            _keys.Get(record.Key) is { InTarget: KeyState.Present } entry && entry.Surplus == record.Offset;

        public void Set(Fingerprint record, bool isOrphan)
        {
            bool wasOrphan = Count > 0 && _keys.Get(record.Key).InTarget == KeyState.Present;
            if (!isOrphan && !wasOrphan)
                return;
            Count += (isOrphan ? 1 : 0) - (wasOrphan ? 1 : 0);
            _keys.Set(new(record.Key, record.Offset, KeyState.Absent, isOrphan ? KeyState.Present : KeyState.Deleted));
        }

        public void Dispose() => _keys.Dispose();
    }
}
