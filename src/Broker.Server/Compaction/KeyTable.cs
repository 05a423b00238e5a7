using System.Buffers.Binary;
using System.Security.Cryptography;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Compaction;

/// <summary>
/// Maps each key to its last offset in a fixed amount of memory. It uses open addressing on 128 bits of the key's
/// SHA-256, so a client cannot feasibly force a collision. Not thread-safe.
/// </summary>
internal sealed class KeyTable
{
    /// <summary>The memory per key.</summary>
    public const int SlotBytes = 24;

    public const int SmallestBytes = 1 << 8;

    private const double MostFilled = 0.9;

    private Slot[] _slots;

    /// <param name="bytes">The table's size, which is allocated up front.</param>
    public KeyTable(long bytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytes, SmallestBytes);
        _slots = new Slot[(int)Math.Min(bytes / SlotBytes, Array.MaxLength)];
        Room = CapacityOf(_slots.Length);
    }

    /// <summary>A table for this many records. Memory pressure lowers its limit.</summary>
    public static KeyTable For(long records, long maxBytes, HeapPressure pressure) =>
        new(BytesFor(records, Math.Max(pressure.Scale(maxBytes), SmallestBytes)))
        {
            MaxSlots = (int)Math.Min(BytesFor(records, maxBytes) / SlotBytes, Array.MaxLength),
        };

    /// <summary>The table size for this many records, each with a distinct key and producer, up to a limit.</summary>
    public static long BytesFor(long records, long most) =>
        records >= most / SlotBytes ? most : Math.Clamp(3 * SlotBytes * records, SmallestBytes, most);

    /// <summary>How many new keys still fit.</summary>
    public int Room { get; private set; }

    public long Bytes => (long)_slots.Length * SlotBytes;

    private int MaxSlots { get; init; }

    /// <summary>
    /// Whether this many new keys fit. An empty table that memory pressure has reduced grows for them, because a pass
    /// that cannot map its first batch makes no progress.
    /// </summary>
    public bool TryFit(int keys)
    {
        if (keys > Room && Room == CapacityOf(_slots.Length) && keys <= CapacityOf(MaxSlots))
        {
            _slots = new Slot[(int)Math.Min((keys / MostFilled) + 2, MaxSlots)];
            Room = CapacityOf(_slots.Length);
        }

        return keys <= Room;
    }

    /// <summary>A new key needs a free slot. An offset below the key's known one changes nothing.</summary>
    public void Put(ReadOnlySpan<byte> key, Offset offset)
    {
        ref Slot slot = ref Find(key);
        if (slot.OffsetPlusOne == 0)
        {
            if (Room == 0)
                throw new InvalidOperationException("the compaction key table is full");
            Room--;
        }

        slot.OffsetPlusOne = Math.Max(slot.OffsetPlusOne, offset.Value + 1);
    }

    /// <summary>Returns null if the key is not in the table.</summary>
    public Offset? LastOf(ReadOnlySpan<byte> key) =>
        Find(key).OffsetPlusOne is > 0 and var found ? new Offset(found - 1) : null;

    private static int CapacityOf(int slots) => (int)(slots * MostFilled);

    /// <summary>Returns the key's slot, or the free slot where it belongs. The table always has a free slot.</summary>
    private ref Slot Find(ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        ulong high = BinaryPrimitives.ReadUInt64LittleEndian(hash);
        ulong low = BinaryPrimitives.ReadUInt64LittleEndian(hash[8..]);
        int at = (int)(high % (ulong)_slots.Length);
        while (_slots[at].OffsetPlusOne != 0 && (_slots[at].High != high || _slots[at].Low != low))
            at = at + 1 == _slots.Length ? 0 : at + 1;

        ref Slot slot = ref _slots[at];
        if (slot.OffsetPlusOne == 0)
            (slot.High, slot.Low) = (high, low);
        return ref slot;
    }

    private struct Slot
    {
        public ulong High;
        public ulong Low;
        public long OffsetPlusOne;
    }
}
