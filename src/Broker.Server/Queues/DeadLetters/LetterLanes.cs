using Broker.Model;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues.DeadLetters;

// Each pending dead letter is in one of three states:
//   new          the pump has not read it yet
//   in lanes     it is routed, and waits in the lane of each target that lacks it
//   set aside    it has no route, cannot be read, or a target refuses this one letter
// A lane is written in offset order, one write at a time. If its target refuses, only that lane pauses. A review reads
// the waiting letters again, and so finds the routes that have changed.

/// <summary>
/// The progress of a share-partition's dead letters, per target. It holds only offsets, and only in memory: a new
/// leader writes each pending letter to all of its targets. It does no I/O, and reads no clock. Not thread-safe.
/// </summary>
internal sealed class LetterLanes
{
    /// <summary>Beyond this size, in the units of <see cref="ShareBudget"/>, new letters wait.</summary>
    public const int MaxEntries = 1 << 16;

    private const int MaxKeys = 1024;
    private const int ProbeLetters = 16;

    // The pause after a review is twice its duration. If no route has changed, it is also 1 ms for each letter.
    private const int MaxPauseMs = 300_000;

    /// <summary>If no route has changed, a review lets new letters go first for this long.</summary>
    private const int MaxYieldMs = 5_000;

    private readonly Dictionary<TopicId, Lane> _lanes = [];
    private readonly Dictionary<TopicId, OffsetSet> _written = [];
    private readonly Lane _aside = new();

    /// <summary>The routing keys of the letters that are set aside.</summary>
    private readonly HashSet<string> _keys = [];

    /// <summary>Those that have been without a route since the last review began.</summary>
    private readonly HashSet<string> _reviewedKeys = [];

    /// <summary>The letters that the running review has yet to read; null between two reviews.</summary>
    private OffsetSet? _unreviewed;
    private (long Version, long Started, long Ended) _review;
    private int _turn;

    public bool IsEmpty => _lanes.Count == 0 && _aside.IsEmpty;

    public bool IsFull =>
        _aside.Offsets.Entries + _lanes.Values.Sum(lane => lane.Offsets.Entries + 1)
        + _written.Values.Sum(offsets => offsets.Entries + 1) >= MaxEntries;

    /// <summary>Why some letters wait, and for how many attempts in a row; the default if none does.</summary>
    public (string? Error, int Failures) Obstacle =>
        _lanes.Values.Append(_aside).Select(lane => (lane.Error, lane.Failures)).MaxBy(each => each.Failures);

    /// <summary>The first letter that is on its way to a target which has not refused.</summary>
    public long FirstMoving =>
        _lanes.Values.Where(lane => lane.Error is null).Select(lane => lane.First).Append(long.MaxValue).Min();

    /// <summary>The pause after a failure, in milliseconds.</summary>
    public static int BackoffOf(int failures) => 50 << Math.Min(failures, 5);

    /// <summary>The time at which <see cref="Select"/> has more than new letters to return.</summary>
    /// <param name="version">Changes whenever a route may have changed.</param>
    public long NextDue(long version) =>
        _lanes.Values.Where(lane => !lane.IsWriting).Select(lane => lane.Due).Append(ReviewDue(version)).Min();

    /// <summary>The letters to read next, or null. New letters, lanes and the review take turns.</summary>
    /// <param name="unread">The new letters. Those that are no longer pending are removed.</param>
    public LetterSelection? Select(RangeMap<RecordState> pending, OffsetSet unread, long now, long version)
    {
        if (Obstacle.Error is null)
            (_unreviewed, _review) = (null, (version, now, now));
        for (int tried = 0; tried < 3; tried++)
        {
            _turn = (_turn + 1) % 3;
            LetterSelection? found = _turn switch
            {
                0 => IsFull ? null : Take(unread, pending, int.MaxValue, unread.Remove),
                1 => SelectLane(pending, now),
                _ => SelectReview(pending, now, version, yields: unread.Count > 0 && !IsFull),
            };
            if (found is not null)
                return found with { IsNew = _turn == 0, Version = version };
        }

        return null;
    }

    /// <summary>The targets that have the letter already.</summary>
    public TopicId[] WrittenOf(long offset) =>
        _written.Count == 0 ? [] : [.. _written.Where(each => each.Value.Contains(offset)).Select(each => each.Key)];

    /// <summary>Takes the selected letters below an offset out of their lanes. The caller places them again.</summary>
    public void BeginPlacing(LetterSelection selection, long end)
    {
        foreach (OffsetRun<RecordState> run in selection.Letters.Within(0, selection.IsNew ? 0 : end))
            Remove(run.First, run.End);
    }

    /// <summary>For a letter that has targets or an error.</summary>
    public void Place(LetterSelection selection, RoutedLetter letter)
    {
        (long first, long end) = (letter.Offset, letter.Offset + 1);
        if (letter.Error is { } error)
        {
            SetAside(first, end, error);
            if (_keys.Count < MaxKeys)
                _keys.Add(letter.Key);
            if (_keys.Contains(letter.Key))
                _reviewedKeys.Add(letter.Key);
        }
        else if (selection.IsNew && _keys.Contains(letter.Key)
            && (_unreviewed is not null || selection.Version != _review.Version))
        {
            // An older letter with this key may have a route by now, so the review takes both in order.
            _aside.Offsets.Add(first, end);
            _unreviewed?.Add(first, end);
        }
        else
        {
            foreach (TopicId target in letter.Targets)
                (_lanes.GetValueOrDefault(target) ?? (_lanes[target] = new())).Offsets.Add(first, end);
        }
    }

    public void SetAside(long first, long end, string error)
    {
        _aside.Offsets.Add(first, end);
        (_aside.Error, _aside.Failures) = (error, Math.Max(1, _aside.Failures));
    }

    /// <summary>Forgets the lanes that are empty, and ends a review that has passed all waiting letters.</summary>
    public void EndPlacing(long now)
    {
        foreach ((TopicId target, Lane lane) in _lanes)
        {
            if (lane is { IsEmpty: true, IsWriting: false })
                _lanes.Remove(target);
        }

        // A letter that a review has just given a lane may be refused again.
        if (_aside.IsEmpty && FirstMoving == long.MaxValue)
            (_aside.Error, _aside.Failures) = (null, 0);
        if (_aside.IsEmpty)
            _keys.Clear();

        if (_unreviewed is not { Count: 0 })
            return;
        (_unreviewed, _review.Ended) = (null, now);
        _aside.Failures += _aside.Error is null ? 0 : 1;
        _keys.IntersectWith(_reviewedKeys);
    }

    /// <summary>Starts a write of the letters that are next in the lane, and returns their number.</summary>
    /// <param name="offsets">In ascending order.</param>
    public int BeginWrite(TopicId target, IEnumerable<long> offsets, long now)
    {
        if (!_lanes.TryGetValue(target, out Lane? lane) || lane.IsWriting || lane.Due > now)
            return 0;
        (int count, long from) = (0, 0);
        foreach (long offset in offsets)
        {
            if (count == lane.Window || !lane.Offsets.TryFind(from, out var next) || next.First != offset)
                break;
            (count, from) = (count + 1, offset + 1);
        }

        lane.IsWriting = count > 0;
        return count;
    }

    /// <summary>For a write that could begin, but has no memory.</summary>
    public void CancelWrite(TopicId target, long due) =>
        (_lanes[target].IsWriting, _lanes[target].Due) = (false, due);

    /// <param name="results">For each letter of the write, its refusal or null.</param>
    /// <returns>The letters that this write has completed.</returns>
    public List<long> EndWrite(TopicId target, IEnumerable<(long Offset, LetterRefusal? Refusal)> results, long now)
    {
        Lane lane = _lanes[target];
        (List<long> done, string? error, bool hasMoved) = ([], null, false);
        foreach ((long offset, LetterRefusal? refusal) in results)
        {
            if (refusal is { IsOfLetter: false })
            {
                error ??= refusal.Message;
                continue;
            }

            // The letter may have been deleted or unbound during the write.
            hasMoved = true;
            if (!lane.Offsets.Contains(offset))
                continue;
            lane.Offsets.Remove(offset, offset + 1);
            if (refusal is not null)
                SetAside(offset, offset + 1, refusal.Message);
            else if (_aside.Offsets.Contains(offset) || _lanes.Values.Any(each => each.Offsets.Contains(offset)))
                (_written[target] = _written.GetValueOrDefault(target) ?? new()).Add(offset, offset + 1);
            else
                done.Add(offset);
        }

        lane.Failures = error is null ? 0 : hasMoved ? 1 : lane.Failures + 1;
        lane.Window = error is null || hasMoved ? int.MaxValue : ProbeLetters;
        (lane.IsWriting, lane.Error, lane.Due) = (false, error, error is null ? now : now + BackoffOf(lane.Failures));
        if (lane.IsEmpty)
            _lanes.Remove(target);
        return done;
    }

    /// <summary>Call it for letters that are in no lane, and have finished.</summary>
    public void Forget(long first, long end)
    {
        foreach ((TopicId target, OffsetSet offsets) in _written)
        {
            offsets.Remove(first, end);
            if (offsets.Count == 0)
                _written.Remove(target);
        }
    }

    /// <summary>The first pending letters of a set; null if it has none.</summary>
    /// <param name="drop">Removes offsets that are no longer pending from the set.</param>
    private static LetterSelection? Take(
        OffsetSet offsets, RangeMap<RecordState> pending, long limit, Action<long, long> drop)
    {
        LetterSelection selection = new(new());
        foreach (OffsetRun<bool> wanted in offsets.Within(0, long.MaxValue))
        {
            long at = wanted.First;
            foreach (OffsetRun<RecordState> run in pending.Within(wanted.First, wanted.End))
            {
                if (at < run.First)
                    drop(at, run.First);
                at = run.End;
                if (!selection.Add(run, limit))
                    return selection;
            }

            if (at < wanted.End)
                drop(at, wanted.End);
        }

        return selection.Letters.Count > 0 ? selection : null;
    }

    private long ReviewDue(long version)
    {
        long pause = 2 * (_review.Ended - _review.Started);
        long idlePause = Math.Max(BackoffOf(_aside.Failures), _aside.Offsets.Length);
        return _unreviewed is not null ? 0
            : version != _review.Version && Obstacle.Error is not null ? _review.Ended + Math.Min(pause, MaxPauseMs)
            : _aside.IsEmpty ? long.MaxValue
            : _review.Ended + Math.Min(Math.Max(pause, idlePause), MaxPauseMs);
    }

    private LetterSelection? SelectLane(RangeMap<RecordState> pending, long now)
    {
        Lane? lane = _lanes.Values.Where(each => !each.IsWriting && each.Due <= now).MinBy(each => each.Due);
        if (lane is null)
            return null;
        lane.Due = now;
        LetterSelection? selection = Take(lane.Offsets, pending, lane.Window, Drop);
        EndPlacing(now);
        return selection;
    }

    private LetterSelection? SelectReview(RangeMap<RecordState> pending, long now, long version, bool yields)
    {
        if (ReviewDue(version) > now - (yields && _unreviewed is null && version == _review.Version ? MaxYieldMs : 0))
            return null;
        if (_unreviewed is null)
        {
            _unreviewed = _aside.Offsets.Clone();
            foreach (Lane lane in _lanes.Values.Where(each => each.Error is not null && version != _review.Version))
                _unreviewed.Add(lane.Offsets);
            _review = (version, now, now);
            _reviewedKeys.Clear();
        }

        LetterSelection? selection = Take(_unreviewed, pending, int.MaxValue, Drop);
        EndPlacing(now);
        return selection;
    }

    private void Remove(long first, long end)
    {
        _unreviewed?.Remove(first, end);
        _aside.Offsets.Remove(first, end);
        foreach (Lane lane in _lanes.Values)
            lane.Offsets.Remove(first, end);
    }

    /// <summary>For letters that have finished, or that retention or an operator has removed.</summary>
    private void Drop(long first, long end)
    {
        Remove(first, end);
        Forget(first, end);
    }

    private sealed class Lane
    {
        public OffsetSet Offsets { get; } = new();

        public bool IsEmpty => Offsets.Count == 0;

        public long First => Offsets.TryFind(0, out OffsetRun<bool> run) ? run.First : long.MaxValue;

        public bool IsWriting { get; set; }

        public string? Error { get; set; }

        public int Failures { get; set; }

        public long Due { get; set; }

        /// <summary>The most letters in the next write.</summary>
        public int Window { get; set; } = int.MaxValue;
    }
}
