using Broker.Protocol.Records;
using static Broker.Server.Queues.State.IndexBlock;

namespace Broker.Server.Queues.State;

/// <summary>
/// The priorities, ordered groups, correlation ids and expiry times of the unfinished records below <see cref="End"/>.
/// Each leader derives it from the log and the ledger. Records with none of these take no space. Not thread-safe.
/// </summary>
internal sealed class BacklogIndex(ShareLedger ledger, LockTable locks)
{
    private const int Default = RecordTraits.DefaultPriority;

    // Sorted. A missing block has only finished records and plain ones.
    private readonly List<IndexBlock> _blocks = [];

    // The last record of each group. Those of finished groups are removed in bulk.
    private readonly Dictionary<ulong, long> _tails = [];
    private readonly long[] _unfinished = new long[RecordTraits.MaxPriority + 1];
    private int _blockEntries;
    private int _lastPosition;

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

    public int Entries => _blockEntries + _tails.Count;

    public long NextExpiry => _blocks.Count == 0 ? long.MaxValue : _blocks.Min(static block => block.Expiry);

    /// <summary>Whether fetches may pass over available records.</summary>
    public bool Reorders => Groups > 0 || _unfinished.AsSpan().ContainsAnyExcept(0);

    public bool MayHave(int priority) => priority == Default || _unfinished[priority] > 0;

    public int MarkOf(long offset) => Find(offset)?.Marks?[offset % Size] ?? Default;

    /// <summary>The next record of the same group, finished or not; 0 if there is none.</summary>
    public long SuccessorOf(long offset) => Find(offset)?.Successors?[offset % Size] ?? 0;

    public void MarkPipelined(long offset) => Find(offset)!.Marks![offset % Size] |= Pipelined;

    /// <summary>Call it in offset order, for unfinished records only.</summary>
    public void Add(in ScheduledRun run)
    {
        if (run.Traits == default && run.Window == DeliveryWindow.Always)
            return;

        for (long offset = run.First; offset < run.End; offset++)
        {
            IndexBlock block = Append(offset, needsMarks: run.Traits is not { Urgency: 0, Group: 0 });
            block.HasSchedule |= run.Window != DeliveryWindow.Always;
            block.Expiry = Math.Min(block.Expiry, run.Window.ExpiresAt);
            _blockEntries -= block.Entries;
            if (run.Traits.Correlation != 0)
                (block.Correlations ??= new uint[Size])[offset % Size] = run.Traits.Correlation;
            if (run.Traits.Group != 0)
                block.Successors ??= new long[Size];
            _blockEntries += block.Entries;

            int priority = Default + run.Traits.Urgency;
            _unfinished[priority] += priority == Default ? 0 : 1;
            block.Priorities |= 1 << priority;
            block.Marks?[offset % Size] = (byte)(priority | Link(offset, run.Traits.Group));
        }
    }

    /// <inheritdoc cref="Add"/>
    public void AddGap(long first, long end)
    {
        for (long offset = first; offset < end; offset++)
            Append(offset, needsMarks: true).Marks![offset % Size] = Gap;
    }

    /// <summary>Call it after the ledger has finished the offsets. Returns the end of the gap after them.</summary>
    public long Finish(long first, long end)
    {
        if (_blocks.Count == 0)
            return end;

        for (long from = first; from < end && Next(from) is { } block && block.First < end; from = block.End)
        {
            long last = block.Marks is null ? 0 : Math.Min(end, block.End);
            for (long offset = Math.Max(from, block.First); offset < last; offset++)
                Finish(block, offset);
            RemoveIfFinished(block);
        }

        if (_tails.Count > (2 * Groups) + 64)
            PruneTails();
        while (MarkOf(end) == Gap)
            end++;
        return end;
    }

    /// <summary>The next offsets that may hold unblocked records of a priority, and their mark.</summary>
    /// <returns>A run that starts at or after the limit if there are none.</returns>
    public OffsetRun<byte> FindUnblocked(long from, long limit, int priority, bool includesGroups)
    {
        for (int i = PositionOf(from); i < _blocks.Count && from < limit; from = _blocks[i++].End)
        {
            IndexBlock block = _blocks[i];
            if (priority == Default && from < block.First)
                return new(from, block.First, Default);
            if ((block.Priorities & (1 << priority)) != 0
                && block.TryFind(Math.Max(from, block.First), priority, includesGroups, out OffsetRun<byte> run))
            {
                return run;
            }
        }

        return new(priority == Default ? from : limit, long.MaxValue, Default);
    }

    /// <summary>The next offset whose correlation id has the hash, or the limit.</summary>
    public long FindCorrelation(long from, long limit, uint hash)
    {
        for (int i = PositionOf(from); i < _blocks.Count && _blocks[i].First < limit; i++)
        {
            int skipped = (int)Math.Max(0, from - _blocks[i].First);
            if (_blocks[i].Correlations?.AsSpan(skipped).IndexOf(hash) is >= 0 and int at)
                return Math.Min(limit, _blocks[i].First + skipped + at);
        }

        return limit;
    }

    /// <summary>The next block that may have expired records.</summary>
    public IndexBlock? FindExpired(long from, long now) =>
        _blocks.FindIndex(PositionOf(from), block => block.Expiry <= now) is >= 0 and int at ? _blocks[at] : null;

    /// <summary>True only if no unfinished record of the range has a delay or an expiry.</summary>
    public bool IsUnscheduled(long first, long end)
    {
        for (int i = PositionOf(first); i < _blocks.Count && _blocks[i].First < end; i++)
        {
            if (_blocks[i].HasSchedule)
                return false;
        }

        return end <= End;
    }

    private int Link(long offset, ulong group)
    {
        if (group == 0)
            return 0;

        bool isBlocked = _tails.TryGetValue(group, out long tail) && IsLinked(tail);
        if (isBlocked)
            Find(tail)!.Successors![tail % Size] = offset;
        else
            Groups++;
        _tails[group] = offset;

        // A later record may have been locked under an earlier leader or config.
        return Grouped | (isBlocked ? Blocked : 0) | (locks.Runs.TryFind(offset, out _) ? Pipelined : 0);
    }

    private bool IsLinked(long offset) =>
        MarkOf(offset) is var mark && (mark & Grouped) != 0 && (mark & (Blocked | Finished)) != Finished;

    private void Finish(IndexBlock block, long offset)
    {
        int mark = block.Marks![offset % Size];
        block.Marks[offset % Size] |= Finished;
        if ((mark & Finished) == 0 && (mark & Priority) is not (Default or Gap))
            _unfinished[mark & Priority]--;
        if ((mark & (Grouped | Blocked | Finished)) != Grouped)
            return;

        // Later records may have finished first: by expiry, or in a session that held several.
        for (long next = block.Successors![offset % Size]; next != 0;)
        {
            IndexBlock later = Find(next)!;
            mark = later.Marks![next % Size] ^= Blocked;
            if ((mark & Finished) == 0)
            {
                later.Priorities |= 1 << (mark & Priority);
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
        bool isFinished = block.Marks is { } marks
            ? !marks.AsSpan().ContainsAnyExceptInRange(Finished, (byte)(Finished + Blocked - 1))
            : ledger.IsFinished(block.First, block.End);
        if (!isFinished)
            return;
        _blocks.RemoveAt(PositionOf(block.First));
        _blockEntries -= block.Entries;
    }

    private void PruneTails()
    {
        foreach ((ulong group, long tail) in _tails)
        {
            if (!IsLinked(tail))
                _tails.Remove(group);
        }

        _tails.TrimExcess();
    }

    private IndexBlock Append(long offset, bool needsMarks)
    {
        if (_blocks is [.., var block] && offset < block.End)
            _blockEntries -= block.Entries;
        else
            _blocks.Add(block = new IndexBlock(offset - (offset % Size)));
        if (needsMarks && block.Marks is null)
        {
            block.Marks = new byte[Size];
            Array.Fill(block.Marks, (byte)(Default | Finished));
            foreach (OffsetRun<RecordState> run in ledger.Unfinished(block.First, block.End))
                Array.Fill(block.Marks, (byte)Default, (int)(run.First - block.First), (int)run.Length);
        }

        _blockEntries += block.Entries;
        return block;
    }

    private IndexBlock? Find(long offset) => Next(offset) is { } block && block.First <= offset ? block : null;

    private IndexBlock? Next(long offset) => PositionOf(offset) is var at && at < _blocks.Count ? _blocks[at] : null;

    /// <summary>The position of the first block that ends after an offset.</summary>
    private int PositionOf(long offset)
    {
        // Blocks are usually consecutive.
        long guess = _lastPosition < _blocks.Count
            ? _lastPosition + (offset / Size) - (_blocks[_lastPosition].First / Size)
            : -1;
        if (guess >= 0 && guess < _blocks.Count && _blocks[(int)guess].First == offset - (offset % Size))
            return (int)guess;

        int low = 0;
        for (int high = _blocks.Count; low < high;)
        {
            int middle = (low + high) / 2;
            (low, high) = _blocks[middle].End > offset ? (low, middle) : (middle + 1, high);
        }

        return _lastPosition = low;
    }
}
