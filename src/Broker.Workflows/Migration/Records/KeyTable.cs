using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Broker.Workflows.Migration.Records;

/// <summary>
/// A hash table of a compacted partition's keys. Beyond its memory limit, it moves to a temporary file.
/// </summary>
internal sealed class KeyTable(int maxMemory = 16 << 20) : IDisposable
{
    private const int FirstSlots = 256;
    private static readonly int SlotSize = Unsafe.SizeOf<KeyEntry>();

    private Stream _store = new MemoryStream(new byte[FirstSlots * SlotSize]);
    private long _slots = FirstSlots;
    private long _count;

    public KeyEntry Get(UInt128 key) => Probe(key).Entry with { Key = key };

    public void Set(KeyEntry entry)
    {
        (long slot, KeyEntry before) = Probe(entry.Key);
        _store.Position = slot * SlotSize;
        _store.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<KeyEntry>(in entry)));
        if (before.IsEmpty && ++_count > _slots / 2)
            Grow();
    }

    public void Dispose() => _store.Dispose();

    private static KeyEntry Read(Stream store, long slot)
    {
        KeyEntry entry = default;
        store.Position = slot * SlotSize;
        store.ReadExactly(MemoryMarshal.AsBytes(new Span<KeyEntry>(ref entry)));
        return entry;
    }

    private static FileStream CreateFile()
    {
        // Without a name, the file also disappears if the process is killed.
        string path = Path.GetTempFileName();
        FileStream file = new(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0);
        File.Delete(path);
        return file;
    }

    private (long Slot, KeyEntry Entry) Probe(UInt128 key)
    {
        for (long slot = (long)(key % (ulong)_slots); ; slot = (slot + 1) % _slots)
        {
            KeyEntry entry = Read(_store, slot);
            if (entry.IsEmpty || entry.Key == key)
                return (slot, entry);
        }
    }

    private void Grow()
    {
        using Stream old = _store;
        long slots = _slots;
        (_slots, _count) = (2 * slots, 0);
        _store = _slots * SlotSize <= maxMemory ? new MemoryStream() : CreateFile();
        _store.SetLength(_slots * SlotSize);
        for (long slot = 0; slot < slots; slot++)
        {
            if (Read(old, slot) is { IsEmpty: false } entry)
                Set(entry);
        }
    }
}

/// <param name="Surplus">How many more records of the key the source has than the target.</param>
internal record struct KeyEntry(UInt128 Key, long Surplus, KeyState InSource, KeyState InTarget)
{
    public readonly bool IsEmpty => InSource == KeyState.Absent && InTarget == KeyState.Absent;
}

internal enum KeyState
{
    Absent,
    Present,

    /// <summary>Its last record is a tombstone that the other log may have removed.</summary>
    Deleted,
}
