using System.Text;
using static Broker.Server.Queues.State.IndexBlock;

namespace Broker.Server.Queues.State;

/// <summary>
/// Narrows the ready offsets to those that one fetch may take, by priority, ordered group and selector. A response
/// lists its records by offset, so the fetch makes one pass for each priority, and stops after the first that yields
/// any. A last pass covers the records that are not indexed. Not thread-safe.
/// </summary>
internal sealed class RecordPicker(
    Acquisition fetch, ShareLedger ledger, LockTable locks, ReadySet ready, BacklogIndex? index)
{
    private const int MaxBackoffsChecked = 64;

    private readonly long _indexEnd = index?.End ?? 0;

    // Blocked records whose unfinished predecessors this session holds, with their priorities.
    private readonly RangeMap<int> _successors = new();
    private (SelectorSearches Searches, RangeMap<bool> Candidates)? _search;
    private uint _correlation;
    private long _newGroups = int.MaxValue;
    private int _priority = index is null ? 0 : index.MaxPriority + 1;
    private long _passEnd;

    /// <summary>The member is the only consumer, and later records must not overtake one that backs off.</summary>
    public bool KeepsOrder { get; init; }

    public BacklogIndex? Index => index;

    public bool IsBeyondIndex => _priority < 0;

    /// <summary>Whether the fetch stopped at a grouped record that no earlier fetch has asked to be indexed.</summary>
    public bool HasRaisedDemand { get; private set; }

    public void Select(SelectorSearches searches, long uptime)
    {
        if (fetch.Selector is not { } selector)
            return;
        _search = (searches, searches.Resume(selector.Text, uptime));
        _correlation = selector.CorrelationId is { } id ? RecordTraits.CorrelationOf(Encoding.UTF8.GetBytes(id)) : 0;
        Exclude(0, ledger.Start);
    }

    /// <summary>Limits the member to its share of the groups. Those that it holds beyond that drain and move.</summary>
    public void ShareGroups(int members)
    {
        if (index is not { Groups: > 0 } || (members == 1 && !fetch.IsSequential))
            return;

        int share = (index.Groups + members - 1) / members;
        _newGroups = share - locks.HeldBy(fetch.Member);
        List<long> next = [];
        foreach (OffsetRun<RecordLock> run in locks.Runs)
        {
            for (long at = run.Value.Member == fetch.Member ? run.First : run.End; at < run.End; at++)
            {
                if ((index.MarkOf(at) & (Grouped | Blocked)) != Grouped)
                    _newGroups++;
                else if (fetch.IsSequential)
                    next.Add(FirstNotHeldAfter(at));
            }
        }

        // The groups that are furthest ahead stay so, which keeps the choice stable between fetches.
        foreach (long offset in next.OrderDescending().Take(share))
            AddSuccessor(offset);
    }

    /// <param name="isIndexCurrent">False adds the pass beyond the index.</param>
    public bool BeginPass(bool isIndexCurrent)
    {
        do
            _priority--;
        while (_priority >= 0 && !index!.MayHave(_priority));
        _passEnd = Math.Min(IsBeyondIndex ? long.MaxValue : _indexEnd, FirstBackoff(_priority));
        return _priority >= (isIndexCurrent && index is not null ? 0 : -1);
    }

    public bool TryFind(long from, long limit, out OffsetRun<bool> run)
    {
        (from, limit) = (IsBeyondIndex ? Math.Max(from, _indexEnd) : from, Math.Min(limit, _passEnd));
        while (from < limit)
        {
            // Each condition moves on to its own next offset, until all agree.
            (long first, long end) = NextCandidates(from, limit);
            if (!ready.Runs.TryFind(first, out run) || run.First >= limit)
                break;

            from = run.First;
            if (from > first)
                continue;
            (from, long unblockedEnd) = IsBeyondIndex ? (first, limit) : NextUnblocked(first, limit);
            run = run with { End = Math.Min(Math.Min(run.End, limit), Math.Min(end, unblockedEnd)) };
            if (from == first)
                return true;
        }

        run = default;
        return false;
    }

    /// <summary>
    /// The offset of the backoff that later records of a priority must wait for, or <see cref="long.MaxValue"/>. A
    /// grouped record holds up only its group, and none holds up a higher priority.
    /// </summary>
    public long FirstBackoff(int priority)
    {
        int left = MaxBackoffsChecked;
        foreach (OffsetRun<bool> run in ready.BackingOff.Within(0, KeepsOrder ? long.MaxValue : 0))
        {
            bool isGrouped = (index?.MarkOf(run.First) & Grouped) > 0;
            if (!isGrouped && (index?.PriorityOf(run.First) ?? RecordTraits.DefaultPriority) >= priority)
                return run.First;
            if (--left == 0)
                break;
        }

        return long.MaxValue;
    }

    /// <summary>Notes that offsets do not match the selector, if there is one.</summary>
    public void Exclude(long first, long end)
    {
        if (_search is var (searches, candidates))
            searches.Exclude(candidates, first, end);
    }

    /// <summary>Ends the pass at a grouped record that is not indexed, since its predecessor is unknown.</summary>
    public bool StopsAt(long offset, in RecordTraits traits)
    {
        if (!IsBeyondIndex || traits.Group == 0 || index is null)
            return false;
        (_passEnd, HasRaisedDemand) = (offset, index.Demand <= offset);
        index.Demand = Math.Max(index.Demand, offset + 1);
        return true;
    }

    /// <summary>Call it after locking a prefix of a run that <see cref="TryFind"/> returned.</summary>
    public void Took(long first, long end)
    {
        if (index?.MarkOf(first) is not { } mark || (mark & Grouped) == 0)
            return;

        fetch.HasGroups = true;
        _newGroups -= (mark & Blocked) == 0 ? end - first : 0;
        _successors.Remove(first, end);
        for (long offset = first; offset < end && fetch.IsSequential; offset++)
        {
            index.MarkPipelined(offset);
            AddSuccessor(FirstNotHeldAfter(offset));
        }
    }

    private (long First, long End) NextCandidates(long from, long limit)
    {
        if (_search is not var (_, candidates))
            return (from, limit);

        bool isIndexed = _correlation != 0 && !IsBeyondIndex;
        while (candidates.TryFind(from, out OffsetRun<bool> run) && run.First < limit)
        {
            OffsetRun<RecordState> known = ledger.At(run.First);
            from = known.Value == RecordState.Finished ? known.End
                : isIndexed ? index!.FindCorrelation(run.First, limit, _correlation)
                : run.First;
            if (from == run.First)
                return (from, isIndexed ? from + 1 : run.End);
            Exclude(run.First, from);
        }

        return (limit, limit);
    }

    private (long First, long End) NextUnblocked(long from, long limit)
    {
        (long First, long End) successors = (limit, limit);
        foreach (OffsetRun<int> each in _successors.Within(from, limit))
        {
            if (each.Value != _priority)
                continue;
            successors = (each.First, each.End);
            break;
        }

        (long first, long end, byte mark) = index!.FindUnblocked(from, successors.First, _priority, _newGroups > 0);
        return first >= successors.First ? successors
            : (mark & Grouped) == 0 ? (first, end)
            : (mark & Pipelined) == 0 ? (first, Math.Min(end, first + _newGroups))
            : (first == from && IsGroupHeldByOther(first) ? first + 1 : first, first + 1);
    }

    /// <summary>A session may have released the group's first record and still hold later ones.</summary>
    private bool IsGroupHeldByOther(long offset)
    {
        while ((index!.MarkOf(offset) & (Pipelined | Finished)) != 0 && (offset = index.SuccessorOf(offset)) != 0)
        {
            if (locks.HolderOf(offset) is { } holder)
                return holder != fetch.Member;
        }

        return false;
    }

    private long FirstNotHeldAfter(long offset)
    {
        do
            offset = index!.SuccessorOf(offset);
        while (offset != 0 && ((index.MarkOf(offset) & Finished) != 0 || locks.HolderOf(offset) == fetch.Member));
        return offset;
    }

    private void AddSuccessor(long offset)
    {
        if (offset != 0)
            _successors.Set(offset, offset + 1, index!.PriorityOf(offset));
    }
}
