namespace Broker.Workflows.Migration.Records;

/// <summary>
/// Compares logs that were compacted at different times. Compaction removes a key's oldest records first, so if one log
/// has n more records of a key, those are its first n. One pass counts them, and a second compares all others in order.
/// </summary>
internal static class CompactedComparison
{
    /// <param name="last">The records after it are not counted, because the other log cannot have them.</param>
    /// <param name="onMatch">Gets each source record that the target has, and its copy.</param>
    public static async Task<LogResult> RunAsync(
        LogPair pair, CommonRecord? last, Action<Fingerprint, Fingerprint> onMatch)
    {
        using KeyTable keys = new();
        Predicate<Fingerprint> hasExpired = await pair.ReadExpiryAsync();
        await using Side source = new(keys, pair, isSource: true, last?.Source.Offset + 1 ?? 0, hasExpired);
        await using Side target =
            new(keys, pair, isSource: false, last?.Target.Offset + 1 ?? 0, _ => pair.Source.IsTrimmed);
        await source.CountAsync();
        await target.CountAsync();
        for (long matched = 0; ; matched++)
        {
            (Fingerprint? original, Fingerprint? copy) = (await source.NextAsync(), await target.NextAsync());
            Mismatch? mismatch = source.Unexplained(target.Gap) is { } lost ? Mismatch.Missing(lost)
                : target.Unexplained(source.Gap) is { } extra ? Mismatch.Extra(extra)
                : Mismatch.Between(original, copy);
            if (mismatch is not null || original is null)
            {
                await source.CheckUnchangedAsync();
                await target.CheckUnchangedAsync();
                return new(matched, mismatch) { OnlyInSource = source.Skipped, OnlyInTarget = target.Skipped };
            }

            onMatch(original, copy!);
        }
    }

    /// <param name="hasExpired">Whether the other log's retention may have deleted a record.</param>
    private sealed class Side(KeyTable keys, LogPair pair, bool isSource, long limit, Predicate<Fingerprint> hasExpired)
        : IAsyncDisposable
    {
        private readonly int _sign = isSource ? 1 : -1;
        private IAsyncEnumerator<Fingerprint>? _records;
        private long _unread;
        private long _previous = -1;

        // These describe the records that the last step skipped.
        private long _skipped;
        private Fingerprint? _firstSkipped;
        private Fingerprint? _needed;

        public long Skipped { get; private set; }

        /// <summary>The offsets without a record that the last step passed.</summary>
        public long Gap { get; private set; }

        private RecordLog Log => isSource ? pair.Source : pair.Target;

        private RecordLog Other => isSource ? pair.Target : pair.Source;

        public async Task CountAsync()
        {
            await foreach (Fingerprint record in Log.Read())
            {
                KeyEntry entry = keys.Get(record.Key);
                KeyState state = record.IsTombstone && record.Timestamp < Other.TombstonesExpiredBefore
                    ? KeyState.Deleted
                    : KeyState.Present;
                entry.Surplus += record.Offset < limit ? _sign : 0;
                keys.Set(isSource ? entry with { InSource = state } : entry with { InTarget = state });
                _unread++;
            }
        }

        /// <summary>Steps to the next record that the other log should have too; null at the end.</summary>
        public async ValueTask<Fingerprint?> NextAsync()
        {
            (_skipped, _firstSkipped) = (0, null);
            Fingerprint? record;
            while ((record = await ReadAsync()) is not null && TrySkip(record))
                (_skipped, _firstSkipped) = (_skipped + 1, _firstSkipped ?? record);
            long offset = record?.Offset ?? Log.End;
            (Gap, Skipped, _previous) = (offset - _previous - 1 - _skipped, Skipped + _skipped, offset);
            return record;
        }

        /// <summary>A skipped record that the other log cannot have removed. Each removal leaves a gap there.</summary>
        public Fingerprint? Unexplained(long otherGap) => _needed ?? (_skipped > otherGap ? _firstSkipped : null);

        public async Task CheckUnchangedAsync()
        {
            while (_unread > 0)
                _ = await ReadAsync() ?? throw new LogChangedException();
        }

        public ValueTask DisposeAsync() => _records?.DisposeAsync() ?? default;

        private async ValueTask<Fingerprint?> ReadAsync()
        {
            if (!await (_records ??= Log.Read().GetAsyncEnumerator()).MoveNextAsync())
                return null;
            _unread--;
            return _records.Current;
        }

        private bool TrySkip(Fingerprint record)
        {
            KeyEntry entry = keys.Get(record.Key);
            var (here, there) = isSource ? (entry.InSource, entry.InTarget) : (entry.InTarget, entry.InSource);
            if (record.Offset >= limit)
            {
                return there == KeyState.Absent
                    && (here == KeyState.Deleted || (record.IsKeyless && !isSource && Other.IsCompacted));
            }

            if (entry.Surplus * _sign <= 0)
                return false;
            keys.Set(entry with { Surplus = entry.Surplus - _sign });
            bool isObsolete =
                Other.IsCompacted && (there != KeyState.Absent || here == KeyState.Deleted || record.IsKeyless);
            if (!isObsolete && !(_previous < 0 && hasExpired(record)))
                _needed ??= record;
            return true;
        }
    }
}
