using Broker.Protocol.Records;
using static Broker.Server.Queues.State.IndexBlock;

namespace Broker.Server.Queues.State;

/// <summary>
/// The priorities, ordered groups, correlation ids and expiry times of the unfinished records below <see cref="End"/>.
/// Each leader derives it from the log and the ledger. Records with none of these take no space. Not thread-safe.
/// </summary>
internal sealed class BacklogIndex(ShareLedger ledger, LockTable locks, ReadySet ready)
{
    private const int Default = RecordTraits.DefaultPriority;

    // A missing block has only finished records and plain ones.
    private readonly IndexBlocks _blocks = new();

    // The last record of each group. Those of finished groups are removed in bulk.
    private readonly Dictionary<ulong, long> _tails = [];
    private long[] _unfinished = new long[Default + 1];

    // By priority, the numbers of blocks in which a search has found no record that is both ready and unblocked.
    private OffsetSet?[] _searched = new OffsetSet?[Default + 1];

    /// <summary>The first unfinished offset that is not indexed.</summary>
    public long End
    {
        get
        {
            OffsetRun<RecordState> next = ledger.At(Math.Max(field, ledger.Start));
            return next.Value == RecordState.Finished ? next.End : next.First;
        }

        set;
    }

    /// <summary>A fetch waits for the records below this offset to be indexed, even if that takes a download.</summary>
    public long Demand { get; set; }

    /// <summary>The number of groups with unfinished records.</summary>
    public int Groups { get; private set; }

    /// <summary>The number of unfinished offsets that have no record.</summary>
    public long Gaps { get; private set; }

    /// <summary>Null unless the queue limits the bytes of its waiting records.</summary>
    public BodySizes? Sizes { get; set; }

    public int Entries => _blocks.Entries + _tails.Count + (Sizes?.Entries ?? 0);

    /// <summary>No record expires before this time.</summary>
    public long NextExpiry { get; private set; } = long.MaxValue;

    /// <summary>Whether fetches may pass over available records.</summary>
    public bool Reorders => Groups > 0 || _unfinished.AsSpan().ContainsAnyExcept(0);

    /// <summary>No record has a higher priority.</summary>
    public int MaxPriority => _unfinished.Length - 1;

    /// <summary>Packs the groups' links beyond this many entries.</summary>
    public void LimitUnpacked(long entries) => _blocks.MaxUnpacked = (int)Math.Min(entries / GroupedEntries, 1 << 20);

    public bool MayHave(int priority) => priority == Default || _unfinished[priority] > 0;

    public int MarkOf(long offset) => _blocks.Find(offset)?.Marks?[offset % Size] ?? Default;

    public int PriorityOf(long offset) => _blocks.Find(offset)?.PriorityAt(offset, MarkOf(offset)) ?? Default;

    /// <summary>The next record of the same group, finished or not; 0 if there is none.</summary>
    public long SuccessorOf(long offset) => _blocks.Find(offset)?.Successors?[offset % Size] ?? 0;

    public void MarkPipelined(long offset) => _blocks.Find(offset)!.Marks![offset % Size] |= Pipelined;

    /// <summary>Call it in offset order, for unfinished records only.</summary>
    public void Add(in ScheduledRun run)
    {
        if (run.Traits == default && run.Window == DeliveryWindow.Always)
            return;
        NextExpiry = Math.Min(NextExpiry, run.Window.ExpiresAt);
        int priority = Default + run.Traits.Urgency, level = Math.Min(priority, High);
        if (priority > MaxPriority)
        {
            Array.Resize(ref _unfinished, priority + 1);
            Array.Resize(ref _searched, priority + 1);
        }

        for (long offset = run.First; offset < run.End; offset++)
        {
            int links = Link(offset, run.Traits.Group);
            IndexBlock block = Append(offset, run.Traits, needsMarks: run.Traits is not { Urgency: 0, Group: 0 });
            block.HasSchedule |= run.Window != DeliveryWindow.Always;
            block.Expiry = Math.Min(block.Expiry, run.Window.ExpiresAt);
            block.Correlations?[offset % Size] = run.Traits.Correlation;
            block.Marks?[offset % Size] = (byte)(level | links);
            block.Priorities |= (ushort)(1 << level);
            if (level == High)
                _blocks.SetHighPriority(block, offset, priority);
            _unfinished[priority] += priority == Default ? 0 : 1;
            if ((links & Blocked) == 0)
                SearchAgain(priority, offset, offset + 1);
        }
    }

    /// <inheritdoc cref="Add"/>
    public void AddGap(long first, long end)
    {
        for (long offset = first; offset < end; offset++, Gaps++)
            Append(offset, default, needsMarks: true).Marks![offset % Size] = Gap;
    }

    /// <summary>Call it when offsets have become ready.</summary>
    public void OnReady(long first, long end)
    {
        for (int priority = 0; priority < _searched.Length; priority++)
            SearchAgain(priority, first, end);
    }

    /// <summary>Call it after the ledger has finished the offsets. Returns the end of the gap after them.</summary>
    public long Finish(long first, long end)
    {
        if (_blocks.Count == 0)
            return end;
        for (long from = first; from < end && _blocks.Next(from) is { } block && block.First < end; from = block.End)
        {
            long last = _blocks.Open(block).Marks is null ? 0 : Math.Min(end, block.End);
            for (long offset = Math.Max(from, block.First); offset < last; offset++)
                Finish(block, offset);
            RemoveIfFinished(block);
        }

        if (_tails.Count > (2 * Groups) + 64)
            PruneTails();
        while (Gaps > 0 && MarkOf(end) == Gap)
            end++;
        return end;
    }

    /// <summary>The next offsets that may hold ready and unblocked records of a priority, and their mark.</summary>
    /// <returns>A run that starts at or after the limit if there are none.</returns>
    public OffsetRun<byte> FindUnblocked(long from, long limit, int priority, bool includesGroups)
    {
        while (from < limit && _blocks.Next(from) is { } block)
        {
            // Marking the offsets between blocks too lets the searched ones join into a few runs.
            long end = from < block.First ? block.First : block.End;
            if (_searched[priority]?.TryFind(from / Size, out var searched) == true && searched.First == from / Size)
                end = searched.End * Size;
            else if (TryFindReady(block, from, end, priority, includesGroups, out OffsetRun<byte> run))
                return run;
            else if (!TryFindReady(block, from - (from % Size), end, priority, includesGroups: true, out _))
                (_searched[priority] ??= new()).Add(from / Size, end / Size);
            from = end;
        }

        return new(priority == Default ? from : limit, long.MaxValue, Default);
    }

    /// <summary>The next offset whose correlation id may have the hash, or the limit.</summary>
    public long FindCorrelation(long from, long limit, uint hash)
    {
        for (int i = _blocks.PositionOf(from); i < _blocks.Count && _blocks[i] is var block && block.First < limit; i++)
        {
            int skipped = (int)Math.Max(0, from - block.First);
            if ((block.LacksCorrelations ? 0 : block.Correlations?.AsSpan(skipped).IndexOf(hash)) is >= 0 and int at)
                return Math.Min(limit, block.First + skipped + at);
        }

        return limit;
    }

    /// <summary>The next unfinished offset without a record, or the limit.</summary>
    public long FindGap(long from, long limit)
    {
        while (Gaps > 0 && from < limit && MarkOf(from) != Gap)
            from++;
        return Gaps > 0 ? from : limit;
    }

    /// <summary>The next block that may have expired records.</summary>
    public IndexBlock? FindExpired(long from, long now)
    {
        for (int i = _blocks.PositionOf(from); i < _blocks.Count; i++)
        {
            if (_blocks[i].Expiry <= now)
                return _blocks[i];
        }

        return null;
    }

    /// <summary>Call it after changing the expiry times of blocks.</summary>
    public void FindNextExpiry()
    {
        NextExpiry = long.MaxValue;
        for (int i = 0; i < _blocks.Count; i++)
            NextExpiry = Math.Min(NextExpiry, _blocks[i].Expiry);
    }

    /// <summary>True only if no unfinished record of the range has a delay or an expiry.</summary>
    public bool IsUnscheduled(long first, long end)
    {
        for (int i = _blocks.PositionOf(first); i < _blocks.Count && _blocks[i].First < end; i++)
        {
            if (_blocks[i].HasSchedule)
                return false;
        }

        return end <= End;
    }

    /// <summary>Searches a part of a block, or the offsets before it.</summary>
    private bool TryFindReady(
        IndexBlock block, long from, long end, int priority, bool includesGroups, out OffsetRun<byte> run)
    {
        run = new(from, end, Default);
        bool isBefore = from < block.First;
        if (isBefore ? priority != Default : (block.Priorities & (1 << Math.Min(priority, High))) == 0)
            return false;
        while (from < end && (isBefore || _blocks.Open(block).TryFind(from, priority, includesGroups, out run)))
        {
            from = ready.Runs.TryFind(run.First, out OffsetRun<bool> found) ? found.First : end;
            run = run with { First = from };
            if (from < run.End)
                return true;
        }

        return false;
    }

    private void SearchAgain(int priority, long first, long end) =>
        _searched[priority]?.Remove(first / Size, ((end - 1) / Size) + 1);

    /// <summary>Appends a record to its group, and returns the flags of its mark.</summary>
    private int Link(long offset, ulong group)
    {
        if (group == 0)
            return 0;
        bool isBlocked = _tails.TryGetValue(group, out long tail) && IsLinked(tail);
        if (isBlocked)
            _blocks.Find(tail)!.Successors![tail % Size] = offset;
        else
            Groups++;
        _tails[group] = offset;

        // A later record may have been locked under an earlier leader or config.
        return Grouped | (isBlocked ? Blocked : 0) | (locks.Runs.TryFind(offset, out _) ? Pipelined : 0);
    }

    private bool IsLinked(long offset) => MarkOf(offset) is var mark && (mark & Grouped) != 0 && IsLive((byte)mark);

    private void Finish(IndexBlock block, long offset)
    {
        int mark = _blocks.Open(block).Marks![offset % Size];
        block.Marks![offset % Size] |= Finished;
        if (mark == Gap)
            Gaps--;
        else if ((mark & Finished) == 0 && (mark & Priority) != Default)
            _unfinished[block.PriorityAt(offset, mark)]--;
        if ((mark & (Grouped | Blocked | Finished)) != Grouped)
            return;

        // Later records may have finished first: by expiry, or in a session that held several.
        for (long next = block.Successors![offset % Size]; next != 0;)
        {
            IndexBlock later = _blocks.Find(next)!;
            mark = later.Marks![next % Size] ^= Blocked;
            if ((mark & Finished) == 0)
            {
                SearchAgain(later.PriorityAt(next, mark), next, next + 1);
                return;
            }

            next = later.Successors![next % Size];
            if (later != block)
                RemoveIfFinished(later);
        }

        Groups--;
    }

    private void RemoveIfFinished(IndexBlock block)
    {
        bool isFinished = _blocks.Open(block).Marks is { } marks
            ? !marks.AsSpan().ContainsAnyExceptInRange(Finished, (byte)(Finished + Blocked - 1))
            : ledger.IsFinished(block.First, block.End);
        if (!isFinished)
            return;
        _blocks.Remove(block);
        foreach (OffsetSet? searched in _searched)
            searched?.Remove(0, ledger.Start / Size);
    }

    private void PruneTails()
    {
        // In offset order, so that no block is unpacked twice.
        foreach ((ulong group, long tail) in _tails.OrderBy(static each => each.Value))
        {
            if (!IsLinked(tail))
                _tails.Remove(group);
        }

        _tails.TrimExcess();
    }

    private IndexBlock Append(long offset, in RecordTraits traits, bool needsMarks)
    {
        IndexBlock block = _blocks.Append(offset);
        bool addsMarks = needsMarks && block.Marks is null;
        bool addsCorrelations = traits.Correlation != 0 && block.Correlations is null;
        if (addsMarks || addsCorrelations || (traits.Group != 0 && block.Successors is null))
            _blocks.AddColumns(block, needsMarks, traits.Group != 0, addsCorrelations);
        if (!addsMarks)
            return block;

        Array.Fill(block.Marks!, (byte)(Default | Finished));
        foreach (OffsetRun<RecordState> run in ledger.Unfinished(block.First, block.End))
        {
            if (run.Value.Status != RecordStatus.Parked)
                Array.Fill(block.Marks!, (byte)Default, (int)(run.First - block.First), (int)run.Length);
        }

        return block;
    }
}
