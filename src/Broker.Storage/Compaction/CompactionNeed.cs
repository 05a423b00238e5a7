using Broker.Model;

namespace Broker.Storage;

/// <summary>How much a log would gain by being compacted.</summary>
/// <param name="UpTo">The last index that a pass may touch; 0 if there is none.</param>
/// <param name="CleanBytes">The size of the segments that earlier passes have compacted.</param>
/// <param name="DirtyBytes">The size of the segments after those, up to <paramref name="UpTo"/>.</param>
/// <param name="DirtyOffsets">An upper bound on the number of records that were never compacted.</param>
internal readonly record struct CompactionNeed(LogIndex UpTo, long CleanBytes, long DirtyBytes, long DirtyOffsets)
{
    /// <summary>The offset after the <see cref="DirtyOffsets"/>, which are consecutive.</summary>
    public Offset DirtyEnd { get; init; }

    /// <summary>The dirty ratio from 0 to 1, as defined for <c>min.cleanable.dirty.ratio</c>.</summary>
    public double Ratio => DirtyBytes == 0 ? 0 : (double)DirtyBytes / (CleanBytes + DirtyBytes);
}
