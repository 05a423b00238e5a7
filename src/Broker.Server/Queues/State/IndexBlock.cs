namespace Broker.Server.Queues.State;

/// <summary>
/// The part of a <see cref="BacklogIndex"/> for <see cref="Size"/> offsets. A column is null until a record needs it,
/// and while the block is packed.
/// </summary>
internal sealed class IndexBlock(long first)
{
    public const int Size = 256;

    /// <summary>The bits of a mark that hold the priority, or <see cref="Gap"/>.</summary>
    public const byte Priority = 0x0f;

    /// <summary>The record has this priority or a higher one, which is in <see cref="HighPriorities"/>.</summary>
    public const byte High = 0x0e;

    /// <summary>The offset has no deliverable record.</summary>
    public const byte Gap = 0x0f;

    public const byte Grouped = 0x10;

    /// <summary>A session has locked it, and so may hold later records of its group.</summary>
    public const byte Pipelined = 0x20;

    /// <summary>An earlier record of its group is unfinished.</summary>
    public const byte Blocked = 0x40;

    public const byte Finished = 0x80;

    /// <summary>The size of an unpacked block with groups, in the units of <see cref="ShareBudget"/>.</summary>
    public const int GroupedEntries = 2 + MarkEntries + SuccessorEntries;

    private const int MarkEntries = 6;
    private const int SuccessorEntries = 44;

    private byte[]? _packed;

    public long First => first;

    public long End => first + Size;

    public byte[]? Marks { get; set; }

    /// <summary>The offset of the next record in the same group, or 0.</summary>
    public long[]? Successors { get; set; }

    public uint[]? Correlations { get; set; }

    /// <summary>Never packed.</summary>
    public byte[]? HighPriorities { get; set; }

    /// <summary>A bit for each priority that a mark may have.</summary>
    public ushort Priorities { get; set; } = 1 << RecordTraits.DefaultPriority;

    /// <summary>Whether a record has a delay or an expiry.</summary>
    public bool HasSchedule { get; set; }

    /// <summary>Packing has dropped its correlation ids, so any of its records may have a given one.</summary>
    public bool LacksCorrelations { get; private set; }

    /// <summary>No unfinished record expires before this time.</summary>
    public long Expiry { get; set; } = long.MaxValue;

    public bool IsPacked => _packed is not null;

    /// <summary>The size in the units of <see cref="ShareBudget"/>.</summary>
    public int Entries => 2 + (Marks is null ? 0 : MarkEntries) + (Successors is null ? 0 : SuccessorEntries)
        + (Correlations is null ? 0 : 22) + (HighPriorities is null ? 0 : MarkEntries)
        + (((_packed?.Length ?? 0) + 40) / ShareBudget.EntryBytes);

    /// <summary>Whether a record still needs its mark: it is unfinished, or a link of a waiting group.</summary>
    public static bool IsLive(byte mark) => (mark & (Finished | Blocked)) != Finished;

    public int PriorityAt(long offset, int mark) =>
        (mark & Priority) == High ? HighPriorities![offset % Size] : mark & Priority;

    /// <summary>Compresses a block that has successors.</summary>
    public void Pack()
    {
        // Only unblocked records are searched for, so a long wait for a group should not keep their ids in memory.
        if (Correlations is not null && Array.TrueForAll(Marks!, static mark => (mark & (Finished | Blocked)) != 0))
            (Correlations, LacksCorrelations) = (null, true);
        (_packed, Marks, Successors) = (PackedLinks.Pack(first, Marks!, Successors!), null, null);
    }

    public void Unpack()
    {
        PackedLinks.Unpack(_packed!, first, Marks = new byte[Size], Successors = new long[Size]);
        _packed = null;
    }

    /// <summary>Finds consecutive records of a priority that are all without a group, or all first in theirs.</summary>
    public bool TryFind(long from, int priority, bool includesGroups, out OffsetRun<byte> run)
    {
        run = new(from, End, (byte)priority);
        if (Marks is null)
            return priority == RecordTraits.DefaultPriority;

        byte plain = (byte)Math.Min(priority, High), head = (byte)(plain | Grouped);
        for (int start = (int)(from - first), end; start < Size; start = end)
        {
            ReadOnlySpan<byte> rest = Marks.AsSpan(start);
            int at = includesGroups ? rest.IndexOfAny(plain, head, (byte)(head | Pipelined)) : rest.IndexOf(plain);
            if (at < 0)
                break;
            start += at;
            end = start + LengthOfRun(rest[at..]);
            if (plain == High)
                end = start + LengthOfRun(HighPriorities.AsSpan(start..end));
            run = new(first + start, first + end, rest[at]);
            if (plain != High || HighPriorities![start] == priority)
                return true;
        }

        return false;
    }

    private static int LengthOfRun(ReadOnlySpan<byte> values) =>
        values.IndexOfAnyExcept(values[0]) is >= 0 and int length ? length : values.Length;
}
