using Broker.Model;

namespace Broker.Workflows.Migration.Records;

/// <summary>
/// Finds the target offsets from which a consumer reads the same records as from given source offsets. It counts back
/// from the last common record and compares everything in between, so it reads only what the groups have yet to read.
/// </summary>
internal sealed class OffsetTranslation
{
    /// <summary>How far a producer's clock may be ahead of MirrorMaker's.</summary>
    private const int ClockSkewMs = 5000;

    private readonly LogPair _pair;
    private readonly Dictionary<long, Translated> _results = [];

    private OffsetTranslation(LogPair pair) => _pair = pair;

    private RecordLog Source => _pair.Source;

    private RecordLog Target => _pair.Target;

    public static async Task<Dictionary<long, Translated>> RunAsync(LogPair pair, IEnumerable<long> positions)
    {
        OffsetTranslation run = new(pair);
        long[] sorted = [.. positions.Distinct().Order()];
        CommonRecord? last = await pair.FindLastCommonAsync();
        if (last is null)
        {
            await run.TranslateDisjointAsync(sorted);
        }
        else
        {
            await run.TranslateBeforeAsync([.. sorted.Where(each => each <= last.Source.Offset)], last);
            await run.TranslateAfterAsync(sorted, last);
        }

        await run.NoteAbortedAsync(sorted);
        return sorted.ToDictionary(each => each, each => run.Qualify(each, run._results[each], last));
    }

    private Translated Qualify(long position, Translated found, CommonRecord? last) =>
        position > Source.HighWatermark
            ? new(null, $"offset {position} is beyond the source's end, {Source.HighWatermark}; reset it there")
        : last is { IsCertain: false } ? found with { Problem = LogPair.Ambiguous }
        : found.Offset is null ? found
        : position > Source.End ? found with { Problem = "the source has an open transaction; wait for its end" }
        : position < Source.Start
            ? found with { Problem = $"it stopped at offset {position}, but the source now starts at {Source.Start}" }
        : found;

    private async Task NoteAbortedAsync(long[] positions)
    {
        long? aborted = await Target.LastAbortedAsync(_results.Values.Min(each => each.Offset) ?? Target.End);
        AddNote(
            positions.Where(each => _results[each].Offset <= aborted),
            $"the target has aborted copies up to offset {aborted}; only a read_committed consumer skips them");
    }

    private void AddNote(IEnumerable<long> positions, string note)
    {
        foreach (long at in positions)
            _results[at] = _results[at] with { Note = _results[at].Note is { } first ? $"{first}; {note}" : note };
    }

    private async Task TranslateDisjointAsync(long[] positions)
    {
        Fingerprint? last = await Source.LastAsync();
        long count = await Target.Read().LongCountAsync();
        bool mayBeNew = last is null && count > 0 && Target.Start + count != Source.End;
        bool isNew = mayBeNew && (await Target.LastAsync())?.Timestamp > (await _pair.Mirrored())?.Time + ClockSkewMs;
        Translated absent = new(null, "the target lacks the source's last records; see `broker migrate verify`");
        Translated atEnd = last switch
        {
            not null => count == 0 && await _pair.WasCopiedAsync(last, Target.End) ? new(Target.End) : absent,
            _ when Source.End == 0 => new((await Target.FirstAsync())?.Offset ?? Target.End),
            _ when isNew || count > (Source.IsCompacted ? Source.End : Source.Start) =>
                new(null, "the source is empty, and the target has newer records; choose with `broker group reset`"),
            _ when Target.HasOpenTransaction => new(Target.End, "the target has an open transaction; wait for its end"),
            _ => new(Target.End)
            {
                SkipsUnmatched = mayBeNew,
                Note = count == 0 ? null : $"the source is empty, so the target's "
                    + $"{CountText.Of(count, "record counts", "records count")} as read",
            },
        };
        foreach (long position in positions)
            _results[position] = position <= last?.Offset ? absent : atEnd;
    }

    private async Task TranslateBeforeAsync(long[] positions, CommonRecord last)
    {
        if (positions is [])
            return;
        (long sourceEnd, long targetEnd) = (last.Source.Offset + 1, last.Target.Offset + 1);
        long count = await Source.Read(positions[0], sourceEnd).LongCountAsync();
        (long from, long lacking) = await Target.RewindAsync(targetEnd, count);
        Queue<long> pending = new(positions);
        (long differing, long reached) = (-1, -1);
        await using (var copies = Target.Read(from, targetEnd).GetAsyncEnumerator())
        {
            await foreach (Fingerprint record in Source.Read(positions[0], sourceEnd))
            {
                count--;
                if (lacking-- <= 0 && await copies.MoveNextAsync() && record.Matches(copies.Current))
                    Assign(record, copies.Current);
                else
                    differing = record.Offset;
            }
        }

        if (count != 0 || reached != last.Target.Offset)
            throw new LogChangedException();
        long[] failed = [.. positions.Where(each => each <= differing)];
        if (failed is not [] && _pair.IsCompacted)
        {
            (pending, reached) = (new(failed), -1);
            long first = long.MaxValue;
            LogResult byKey = await CompactedComparison.RunAsync(_pair, last, (record, copy) =>
            {
                first = Math.Min(first, record.Offset);
                Assign(record, copy);
            });

            if (byKey.OnlyInSource + byKey.OnlyInTarget > 0)
                AddNote(failed, "compaction has left different superseded records in the two clusters");

            // Unlike compaction, retention may have taken a key's only record.
            bool hasExpired = Target.IsTrimmed && (await Source.FirstAsync())?.Offset < first;
            if (reached == last.Target.Offset)
                failed = [.. failed.Where(each => hasExpired && each < first)];
        }

        foreach (long position in failed)
        {
            _results[position] = new(null, "its unread records are missing, duplicated or changed in the target, up to "
                + $"source offset {differing}; let it read past that in the source, or copy the topic again");
        }

        void Assign(Fingerprint record, Fingerprint copy)
        {
            reached = copy.Offset;
            while (pending.TryPeek(out long position) && position <= record.Offset)
                _results[pending.Dequeue()] = new(copy.Offset) { IsSameRecord = position == record.Offset };
        }
    }

    private async Task TranslateAfterAsync(long[] positions, CommonRecord last)
    {
        Fingerprint? uncopied = await Source.FirstAsync(last.Source.Offset + 1);
        Fingerprint? newer = await Target.FirstAsync(last.Target.Offset + 1);
        if (uncopied is not null && Target.IsCompacted
            && await Source.LastAsync() is { IsTombstone: true } tombstone
            && tombstone.Timestamp < Target.TombstonesExpiredBefore
            && await CompactedComparison.RunAsync(_pair, last, (_, _) => { }) is { Mismatch: null })
        {
            uncopied = null;
        }

        foreach (long position in positions.Where(each => each > last.Source.Offset))
        {
            _results[position] = new(newer?.Offset ?? Target.End) { IsUncopied = position > uncopied?.Offset };
        }

        string lag = $"the records from source offset {uncopied?.Offset} on are not copied; keep MirrorMaker running";
        bool isDuplicate = newer is not null && await Source.Find(newer).AnyAsync();
        foreach (long at in positions.Where(each => _results[each].Problem is null))
        {
            if (_results[at].IsUncopied)
                _results[at] = _results[at] with { Problem = lag };
            else if (isDuplicate)
                _results[at] = _results[at] with { Problem = $"the target has duplicates from offset {newer!.Offset}" };
            else if ((uncopied ?? newer) is not null)
                AddNote([at], uncopied is null ? $"only the target has the records from offset {newer!.Offset}" : lag);
        }
    }
}

/// <param name="Offset">
/// With a problem, an offset that skips nothing that the source would deliver, if there is one.
/// </param>
/// <param name="Problem">Why there is no exact offset.</param>
internal sealed record Translated(long? Offset, string? Problem = null)
{
    public string? Note { get; init; }

    /// <summary>Whether records before the position have yet to be copied.</summary>
    public bool IsUncopied { get; init; }

    /// <summary>Whether the records before the offset are only assumed to be copies.</summary>
    public bool SkipsUnmatched { get; init; }

    /// <summary>Whether the source has a record at the very position, and the offset is that of its copy.</summary>
    public bool IsSameRecord { get; init; }
}
