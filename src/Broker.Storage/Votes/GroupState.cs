using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// A broker's persistent state for one partition group, besides its log. Term and vote must be durable before a
/// response reveals them. The other fields are written with flushes that happen anyway, and may be stale.
/// </summary>
internal readonly record struct GroupState
{
    public static readonly GroupState Empty = new() { VotedFor = BrokerId.None };

    public Term Term { get; init; }

    public BrokerId VotedFor { get; init; }

    /// <summary>The flush mark. Entries that are missing at or below it were lost, not torn.</summary>
    public LogIndex Mark { get; init; }

    /// <summary>A lower bound of the commit index.</summary>
    public LogIndex Commit { get; init; }

    /// <summary>The committed log start: the first index that must be kept.</summary>
    public LogIndex LogStartIndex { get; init; }

    public Offset LogStartOffset { get; init; }

    /// <summary>The first entry that was found corrupt, until a leader has re-replicated the log; 0 for none.</summary>
    public LogIndex DamagedAt { get; init; }

    /// <summary>The replica was moved away, and its log deleted: see <see cref="VoteJournal.RecordLogLoss"/>.</summary>
    public bool IsLogForgotten => DamagedAt == LogIndex.Zero + 1 && Mark == LogIndex.Zero;

    /// <summary>
    /// The group has readmitted this replica in the directory's current incarnation. The lost votes and
    /// acknowledgements of earlier incarnations no longer matter, and those of this one are recorded.
    /// </summary>
    public bool IsTakenIn { get; init; }

    /// <summary>
    /// A power loss or a failed flush has discarded unflushed writes, and the replica has not caught up since. A
    /// relaxed group may have lost records; for any group, the <see cref="ProgressFile"/> may be stale.
    /// </summary>
    public bool LostPower { get; init; }

    /// <summary>
    /// Recovery cut or missed entries that this replica may have acknowledged, and it has not caught up since.
    /// </summary>
    public bool HasUncertainTail { get; init; }
}
