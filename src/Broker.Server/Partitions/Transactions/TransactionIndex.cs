using Broker.Model;

namespace Broker.Server.Partitions.Transactions;

// The group's owner reports appends, truncations and commits; readers run on any thread. Uncommitted events wait in a
// queue that only the owner uses, so readers never see state that may be truncated.

/// <summary>
/// A partition's open and aborted transactions with their offsets, built from committed entries only.
/// </summary>
internal sealed class TransactionIndex
{
    private static readonly Comparer<(Offset First, ProducerId Producer)> ByBeginning = Comparer<(Offset First,
        ProducerId Producer)>.Create((one, other) => one.First == other.First
            ? one.Producer.CompareTo(other.Producer)
            : one.First.CompareTo(other.First));

    private readonly Lock _gate = new();
    private readonly Queue<Event> _uncommitted = new();
    private readonly Dictionary<ProducerId, Offset> _open = [];
    private readonly SortedSet<(Offset First, ProducerId Producer)> _byBeginning = new(ByBeginning);

    /// <summary>In the order of their markers.</summary>
    private readonly List<AbortedTransaction> _aborted = [];

    /// <summary>Transactions that were aborted before this offset have been removed.</summary>
    private Offset _begin = Offset.Zero;

    private Offset _omittedBelow = Offset.Zero;

    private readonly record struct Event(LogIndex Index, ProducerId Producer, Offset At, bool IsEnd, bool IsAbort);

    /// <summary>The first offset of the oldest open transaction; null if none is open.</summary>
    public Offset? FirstOpen
    {
        get
        {
            lock (_gate)
                return _byBeginning.Count > 0 ? _byBeginning.Min.First : null;
        }
    }

    /// <summary>On the group's loop only.</summary>
    internal int AbortedCount => _aborted.Count;

    /// <summary>
    /// Aborted transactions that end below it may be missing here, although the log has their records. It only rises,
    /// so check it after reading the index; <see cref="AbortScan"/> finds them.
    /// </summary>
    internal Offset OmittedBelow
    {
        get
        {
            lock (_gate)
                return _omittedBelow;
        }
    }

    /// <summary>A transactional batch was appended. It opens a transaction unless one is open.</summary>
    public void Written(LogIndex index, ProducerId producer, Offset at) =>
        _uncommitted.Enqueue(new Event(index, producer, at, IsEnd: false, IsAbort: false));

    /// <summary>A transaction marker was appended.</summary>
    public void Ended(LogIndex index, ProducerId producer, Offset at, bool isAbort) =>
        _uncommitted.Enqueue(new Event(index, producer, at, IsEnd: true, isAbort));

    public void Truncated(LogIndex from)
    {
        for (int left = _uncommitted.Count; left > 0; left--)
        {
            Event entry = _uncommitted.Dequeue();
            if (entry.Index < from)
                _uncommitted.Enqueue(entry);
        }
    }

    public void Committed(LogIndex commit)
    {
        if (!_uncommitted.TryPeek(out Event oldest) || oldest.Index > commit)
            return;

        lock (_gate)
        {
            while (_uncommitted.TryPeek(out Event next) && next.Index <= commit)
                Apply(_uncommitted.Dequeue());
        }
    }

    /// <summary>
    /// Removes the aborted transactions that end before the new log start, which no consumer can read.
    /// </summary>
    public void Forget(Offset logStart)
    {
        lock (_gate)
        {
            _begin = Offset.Max(_begin, logStart);
            RemoveOldest(FirstEndingAtOrAfter(logStart));
        }
    }

    /// <summary>The number of aborted transactions that end below an offset.</summary>
    internal int CountAbortedBelow(Offset offset)
    {
        lock (_gate)
            return FirstEndingAtOrAfter(offset);
    }

    /// <summary>Frees the oldest aborted transactions, and raises <see cref="OmittedBelow"/> past them.</summary>
    internal void Omit(int count)
    {
        lock (_gate)
        {
            if (count > 0)
                _omittedBelow = _aborted[count - 1].Last + 1;
            RemoveOldest(count);
        }
    }

    /// <summary>
    /// The aborted transactions that overlap a range of offsets. Null if the log start has moved past
    /// <paramref name="from"/>, so that the list could be incomplete.
    /// </summary>
    public IReadOnlyList<AbortedTransaction>? Aborted(Offset from, Offset below)
    {
        var found = new List<AbortedTransaction>();
        lock (_gate)
        {
            if (from < _begin)
                return null;
            for (int i = FirstEndingAtOrAfter(from); i < _aborted.Count; i++)
            {
                if (_aborted[i].First < below)
                    found.Add(_aborted[i]);
                if (_aborted[i].LastStable >= below)
                    break;
            }
        }

        return found;
    }

    /// <summary>For a checkpoint, which stores the open transactions with their producers.</summary>
    public IReadOnlyList<AbortedTransaction> AllAborted()
    {
        lock (_gate)
            return [.. _aborted];
    }

    /// <summary>Replaces the state with a checkpoint's.</summary>
    public void Restore(
        IEnumerable<KeyValuePair<ProducerId, Offset>> open, IEnumerable<AbortedTransaction> aborted) =>
        Restore(open, aborted, Offset.Zero);

    internal void Restore(
        IEnumerable<KeyValuePair<ProducerId, Offset>> open,
        IEnumerable<AbortedTransaction> aborted,
        Offset omittedBelow)
    {
        lock (_gate)
        {
            _omittedBelow = omittedBelow;
            _uncommitted.Clear();
            _open.Clear();
            _byBeginning.Clear();
            foreach ((ProducerId producer, Offset first) in open)
                Open(producer, first);
            _aborted.Clear();
            _aborted.AddRange(aborted);
        }
    }

    private void Apply(in Event entry)
    {
        if (!entry.IsEnd)
        {
            Open(entry.Producer, entry.At);
            return;
        }

        // A marker ends nothing if it is a repeat, or if its transaction wrote nothing to this partition.
        if (!_open.Remove(entry.Producer, out Offset first))
            return;

        _byBeginning.Remove((first, entry.Producer));
        Offset lastStable = _byBeginning.Count > 0 ? _byBeginning.Min.First : entry.At + 1;
        if (entry.IsAbort)
            _aborted.Add(new AbortedTransaction(entry.Producer, first, entry.At, lastStable));
    }

    private void Open(ProducerId producer, Offset first)
    {
        if (_open.TryAdd(producer, first))
            _byBeginning.Add((first, producer));
    }

    private void RemoveOldest(int count)
    {
        _aborted.RemoveRange(0, count);
        if (_aborted.Count < _aborted.Capacity / 4)
            _aborted.TrimExcess();
    }

    private int FirstEndingAtOrAfter(Offset offset)
    {
        (int low, int high) = (0, _aborted.Count);
        while (low < high)
        {
            int middle = low + ((high - low) / 2);
            if (_aborted[middle].Last < offset)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }
}
