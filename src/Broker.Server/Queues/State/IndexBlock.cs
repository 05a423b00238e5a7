namespace Broker.Server.Queues.State;

/// <summary>
/// The part of a <see cref="BacklogIndex"/> for <see cref="Size"/> offsets. A column is null until a record needs it.
/// </summary>
internal sealed class IndexBlock(long first)
{
    public const int Size = 256;

    /// <summary>The bits of a mark that hold the priority, or <see cref="Gap"/>.</summary>
    public const byte Priority = 0x0f;

    /// <summary>The offset has no deliverable record.</summary>
    public const byte Gap = 0x0f;

    public const byte Grouped = 0x10;

    /// <summary>A session has locked it, and so may hold later records of its group.</summary>
    public const byte Pipelined = 0x20;

    /// <summary>An earlier record of its group is unfinished.</summary>
    public const byte Blocked = 0x40;

    public const byte Finished = 0x80;

    public long First => first;

    public long End => first + Size;

    public byte[]? Marks { get; set; }

    /// <summary>The offset of the next record in the same group, or 0.</summary>
    public long[]? Successors { get; set; }

    public uint[]? Correlations { get; set; }

    /// <summary>A bit for each priority that may have a record which is neither blocked nor finished.</summary>
    public int Priorities { get; set; } = 1 << RecordTraits.DefaultPriority;

    /// <summary>Whether a record has a delay or an expiry.</summary>
    public bool HasSchedule { get; set; }

    /// <summary>No unfinished record expires before this time.</summary>
    public long Expiry { get; set; } = long.MaxValue;

    /// <summary>The size in the units of <see cref="ShareBudget"/>.</summary>
    public int Entries => 2 + (Marks is null ? 0 : 6) + (Successors is null ? 0 : 44) + (Correlations is null ? 0 : 22);

    /// <summary>Finds consecutive records of a priority that are all without a group, or all first in theirs.</summary>
    public bool TryFind(long from, int priority, bool includesGroups, out OffsetRun<byte> run)
    {
        run = new(from, End, (byte)priority);
        if (Marks is null)
            return priority == RecordTraits.DefaultPriority;

        byte plain = (byte)priority, head = (byte)(priority | Grouped), pipelined = (byte)(head | Pipelined);
        ReadOnlySpan<byte> rest = Marks.AsSpan((int)(from - first));
        int at = includesGroups ? rest.IndexOfAny(plain, head, pipelined) : rest.IndexOf(plain);
        if (at < 0)
        {
            if (!Marks.AsSpan().ContainsAny(plain, head, pipelined))
                Priorities &= ~(1 << priority);
            return false;
        }

        int length = rest[at..].IndexOfAnyExcept(rest[at]);
        run = new(from + at, length < 0 ? End : from + at + length, rest[at]);
        return true;
    }
}
