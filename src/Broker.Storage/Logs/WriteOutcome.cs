using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The result of a round of writes. After its flush, the log is durable up to (LastIndex, LastTerm). The term is needed
/// because a truncation may have put another entry at that index meanwhile.
/// </summary>
internal readonly record struct WriteOutcome
{
    public required WriteStatus Status { get; init; }

    /// <summary>The last entry that the files hold.</summary>
    public required LogIndex LastIndex { get; init; }

    public required Term LastTerm { get; init; }

    /// <summary>Bytes written in this round.</summary>
    public required long Bytes { get; init; }

    /// <summary>Whether the caller must call <see cref="PartitionLog.CollectDirty"/> and flush.</summary>
    public required bool NeedsFlush { get; init; }

    /// <summary>Whether that flush goes to the shared journal, which then also records the progress.</summary>
    public bool IsJournaled { get; init; }

    /// <summary>Whether entries are left that a further round should write at once.</summary>
    public required bool HasMore { get; init; }

    /// <summary>The I/O error, if the round failed.</summary>
    public StorageException? Error { get; init; }
}
