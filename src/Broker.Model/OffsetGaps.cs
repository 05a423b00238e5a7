using System.Collections.Immutable;

namespace Broker.Model;

/// <summary>
/// The offsets that recoveries, restores and failovers have skipped in one partition, because the lost cluster may
/// have used them. None of them has a record. Immutable.
/// </summary>
/// <param name="all">Ascending, and not adjacent.</param>
internal sealed class OffsetGaps(ImmutableArray<OffsetGap> all)
{
    /// <summary>An older gap is forgotten, and then counts like offsets that compaction has emptied.</summary>
    public const int MaxCount = 16;

    public static OffsetGaps None { get; } = new([]);

    public ImmutableArray<OffsetGap> All => all;

    /// <summary>The offset after the last gap; 0 if there is none.</summary>
    public long End => all.IsEmpty ? 0 : all[^1].End;

    /// <summary>The number of skipped offsets in a range.</summary>
    public long CountIn(long first, long end)
    {
        long count = 0;
        foreach (OffsetGap gap in all)
            count += Math.Max(0, Math.Min(end, gap.End) - Math.Max(first, gap.First));
        return count;
    }

    /// <summary>The number of offsets in a range that were not skipped. Never negative.</summary>
    public long Distance(long first, long end) => Math.Max(0, end - first - CountIn(first, end));

    /// <summary>The end of the gap that has the offset, or else the offset itself.</summary>
    public long Skip(long offset)
    {
        foreach (OffsetGap gap in all)
        {
            if (gap.First <= offset && offset < gap.End)
                return gap.End;
        }

        return offset;
    }

    /// <summary>The offset whose <see cref="Distance"/> to an end is the count. It may be negative.</summary>
    public long Before(long end, long count)
    {
        long first = end - count;
        for (int i = all.Length - 1; i >= 0; i--)
        {
            if (all[i].First < end && first < all[i].End)
                first -= Math.Min(end, all[i].End) - all[i].First;
        }

        return first;
    }

    /// <summary>The gaps of a log that continues from an earlier end.</summary>
    public OffsetGaps Below(long end) => End <= end ? this : new(all.RemoveAll(gap => gap.End > end));

    /// <summary>The gaps of a log that ends where a new one begins.</summary>
    public OffsetGaps With(OffsetGap next)
    {
        long first = all.Where(gap => gap.End >= next.First).Append(next).Min(gap => gap.First);
        return new([.. all.Where(gap => gap.End < next.First).TakeLast(MaxCount - 1), next with { First = first }]);
    }
}

/// <param name="End">The offset after the gap.</param>
internal readonly record struct OffsetGap(long First, long End);
