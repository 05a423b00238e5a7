namespace Broker.Chaos.Histories.Storage;

/// <summary>Numbers distinct values from 0, in the order in which they are added, at about ten bytes each.</summary>
internal sealed class ValueTable
{
    private const ulong GoldenRatio = 0x9E3779B97F4A7C15;

    private readonly PackedLongs _values = new();

    /// <summary>A hash table with linear probing. A slot holds an id plus one.</summary>
    private int[] _slots = new int[16];
    private int _lastFound;

    public int Count { get; private set; }

    public long this[int id] => _values[id];

    /// <summary>Returns -1 if the value was never added.</summary>
    public int IdOf(long value)
    {
        // Most lookups follow the order of the ids, and need not touch the large table.
        int next = _lastFound + 1;
        int id = next < Count && _values[next] == value ? next : _slots[SlotOf(value)] - 1;
        if (id >= 0)
            _lastFound = id;
        return id;
    }

    /// <summary>Returns the id of a value, which may have been added before.</summary>
    public int Add(long value)
    {
        if (IdOf(value) is >= 0 and var known)
            return known;

        _values[Count] = value;
        if (Count >= _slots.Length / 4 * 3)
        {
            _slots = new int[2 * _slots.Length];
            for (int id = 0; id < Count; id++)
                Insert(id);
        }

        Insert(Count);
        return _lastFound = Count++;
    }

    private void Insert(int id)
    {
        int slot = HomeOf(_values[id]);
        while (_slots[slot] != 0)
            slot = (slot + 1) & (_slots.Length - 1);
        _slots[slot] = id + 1;
    }

    /// <summary>The slot that has the value, or else an empty one.</summary>
    private int SlotOf(long value)
    {
        int slot = HomeOf(value);
        while (_slots[slot] != 0 && _values[_slots[slot] - 1] != value)
            slot = (slot + 1) & (_slots.Length - 1);
        return slot;
    }

    private int HomeOf(long value) => (int)(((ulong)value * GoldenRatio) >> (64 - int.Log2(_slots.Length)));
}
