using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The newest entries of a log, held by reference: all unwritten ones, and as many written ones as the budget allows. A
/// ring buffer, so that both ends move without copying. Guarded by the log's gate.
/// </summary>
internal sealed class LogTail
{
    private const int MinShrunkSlots = 64;

    /// <summary>An entry's slot and object headers, which outweigh a tiny batch.</summary>
    private const int EntryOverhead = 192;

    private Slot[] _slots = [];
    private int _head;

    public int Count { get; private set; }

    /// <summary>The index of the first entry here; meaningless while it is empty.</summary>
    public LogIndex FirstIndex => this[0].Index;

    public LogIndex LastIndex => this[Count - 1].Index;

    public ref readonly LogEntry this[int at] => ref SlotAt(at).Entry;

    public bool Contains(LogIndex index) => Count > 0 && index >= FirstIndex && index <= LastIndex;

    public int PlaceOf(LogIndex index) => (int)(index - FirstIndex);

    /// <summary>The memory that appending the entry would add: its whole buffer, unless that is already held.</summary>
    public int CostOf(in LogEntry entry) =>
        EntryOverhead + (Count > 0 && this[Count - 1].Buffer == entry.Buffer ? 0 : entry.Buffer.Capacity);

    /// <summary>
    /// Adds an entry and retains its buffer. Returns the bytes of memory that this adds. A buffer is charged once, with
    /// its whole capacity, to its last entry.
    /// </summary>
    public long Append(in LogEntry entry, long stamp)
    {
        entry.Buffer.Retain();
        if (Count == _slots.Length)
            Resize(Math.Max(1, _slots.Length * 2));
        int charge = entry.Buffer.Capacity;
        long grown = charge;
        long end = entry.Length;
        if (Count > 0)
        {
            ref Slot last = ref SlotAt(Count - 1);
            end += last.End;
            if (last.Entry.Buffer == entry.Buffer)
            {
                grown -= last.Charge;
                last.Charge = 0;
            }
        }

        Count++;
        SlotAt(Count - 1) = new Slot { Entry = entry, Stamp = stamp, Charge = charge, End = end };
        return grown + EntryOverhead;
    }

    /// <summary>Removes the last entry. Returns the bytes of memory that this frees.</summary>
    public long RemoveLast()
    {
        ref Slot last = ref SlotAt(Count - 1);
        SharedBuffer buffer = last.Entry.Buffer;
        long shrunk = last.Charge;
        if (Count > 1 && SlotAt(Count - 2).Entry.Buffer == buffer)
        {
            SlotAt(Count - 2).Charge = last.Charge;
            shrunk = 0;
        }

        last = default;
        Count--;
        buffer.Release();
        return shrunk + EntryOverhead;
    }

    /// <summary>Removes the first entry. Returns the bytes of memory that this frees.</summary>
    public long RemoveFirst()
    {
        ref Slot first = ref SlotAt(0);
        SharedBuffer buffer = first.Entry.Buffer;
        long shrunk = first.Charge;
        first = default;
        _head = (_head + 1) & (_slots.Length - 1);
        Count--;
        if (Count == 0 && _slots.Length > 1)
            Resize(1);
        else if (_slots.Length > MinShrunkSlots && Count < _slots.Length / 4)
            Resize(_slots.Length / 2);
        buffer.Release();
        return shrunk + EntryOverhead;
    }

    /// <summary>When the first entry was appended, measured in bytes appended to all logs.</summary>
    public long FirstStamp => SlotAt(0).Stamp;

    /// <summary>The position of the first entry that ends after an offset; Count if there is none.</summary>
    public int PlaceOf(Offset offset)
    {
        int low = 0, high = Count;
        while (low < high)
        {
            int middle = low + ((high - low) / 2);
            if (this[middle].NextOffset > offset)
                high = middle;
            else
                low = middle + 1;
        }

        return low;
    }

    /// <summary>
    /// The last entry of the longest run from <paramref name="from"/> that fits; at least that entry.
    /// </summary>
    public LogIndex LastIndexWithin(LogIndex from, LogIndex last, long maxBytes, out long bytes)
    {
        int first = PlaceOf(from);
        long start = SlotAt(first).End - SlotAt(first).Entry.Length;
        long limit = start + maxBytes;
        int low = first, high = PlaceOf(last);
        while (low < high)
        {
            int middle = low + ((high - low + 1) / 2);
            if (SlotAt(middle).End <= limit)
                low = middle;
            else
                high = middle - 1;
        }

        bytes = SlotAt(low).End - start;
        return this[low].Index;
    }

    private ref Slot SlotAt(int at) => ref _slots[(_head + at) & (_slots.Length - 1)];

    private void Resize(int length)
    {
        var slots = new Slot[length];
        for (int i = 0; i < Count; i++)
            slots[i] = SlotAt(i);
        _slots = slots;
        _head = 0;
    }

    private struct Slot
    {
        public LogEntry Entry;
        public long Stamp;
        public int Charge;

        /// <summary>
        /// The running total of frame lengths up to and including this entry, from an arbitrary origin.
        /// </summary>
        public long End;
    }
}
