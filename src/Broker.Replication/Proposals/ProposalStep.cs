using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The action that a proposal chooses at append time.</summary>
internal readonly struct ProposalStep
{
    private ProposalStep(ProposalStepKind kind, in LogEntry entry, LogIndex index)
    {
        Kind = kind;
        Entry = entry;
        Index = index;
    }

    /// <summary>The proposal has completed itself: nothing is appended, and no callback follows.</summary>
    public static ProposalStep Done => default;

    public ProposalStepKind Kind { get; }

    internal LogEntry Entry { get; }

    internal LogIndex Index { get; }

    /// <summary>Appends the entry. The log retains its buffer, and the proposal keeps its own reference.</summary>
    public static ProposalStep Append(in LogEntry entry) => new(ProposalStepKind.Append, entry, entry.Index);

    /// <summary>The proposal duplicates an entry in the log, and completes when that entry does.</summary>
    public static ProposalStep WaitFor(LogIndex index) => new(ProposalStepKind.WaitFor, default, index);
}
