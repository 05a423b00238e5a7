using System.Collections.Immutable;
using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Storage;

/// <summary>What all logs of a broker share. Made once; outlives every log.</summary>
internal sealed record LogResources
{
    public required IFileSystem FileSystem { get; init; }

    public required OpenFiles OpenFiles { get; init; }

    public required TailCacheBudget TailCache { get; init; }

    public ReadAheadCache ReadAhead { get; init; } = new(64 << 20);

    /// <summary>Stores flush marks, log starts and known corruption along with the votes.</summary>
    public required VoteJournal Journal { get; init; }

    /// <summary>
    /// Earlier incarnations of this data directory. Their segments are accepted, although their votes and flush marks
    /// are lost.
    /// </summary>
    public ImmutableArray<Incarnation> Former { get; init; } = [];

    /// <summary>Disk space that records may not use.</summary>
    public DiskReserve Reserve { get; init; } = DiskReserve.None;

    /// <summary>Caps every log's segment size, because disk space is freed a segment at a time.</summary>
    public long MaxSegmentBytes { get; init; } = long.MaxValue;

    /// <summary>Returns whether a data payload ends a transaction, and so may use the reserve.</summary>
    public Func<ReadOnlyMemory<byte>, bool>? IsMarker { get; init; }

    /// <summary>Returns the largest record timestamp in a data payload. If null, frames are trusted.</summary>
    public Func<ReadOnlyMemory<byte>, long>? MaxTimestampOf { get; init; }

    /// <summary>If null, the recovery of each log flushes its own files.</summary>
    public StartupFlush? StartupFlush { get; init; }

    public required TimeProvider Time { get; init; }

    public required ILogger Logger { get; init; }

    internal IndexBudget Indexes { get; init; } = new(IndexBudget.Default);

    /// <summary>DISK. Closes idle files and releases expired cache entries. Call it every few seconds.</summary>
    public void ReleaseUnused()
    {
        OpenFiles.CloseUnused();
        Indexes.Trim();
        TailCache.Expire();
        ReadAhead.Expire(Time);
    }
}
