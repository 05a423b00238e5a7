using Broker.Model;

namespace Broker.Raft;

/// <summary>The state that a replica recovered from disk.</summary>
/// <param name="Hard">The durable term and vote.</param>
/// <param name="Commit">
/// The highest index known to be committed: at least the index before the log's first entry.
/// </param>
/// <param name="Abstains">
/// Whether the replica may have lost entries that it acknowledged. It accepts entries, but does not vote, campaign or
/// count towards a commit until it has caught up to an entry that a leader committed in its own term.
/// </param>
internal readonly record struct RaftStart(HardState Hard, LogIndex Commit, bool Abstains = false)
{
    /// <summary>
    /// Whether the replica may also have lost its vote. It then abstains until a leader has stored a barrier entry on
    /// enough other voters that the lost vote cannot elect another leader (docs/design/durability.md).
    /// </summary>
    public bool HasForgottenVotes { get; init; }

    /// <summary>
    /// Whether the group uses relaxed durability. "Persisted" then means written to the page cache, which survives a
    /// process crash but not a power loss.
    /// </summary>
    public bool IsRelaxed { get; init; }

    /// <summary>
    /// Whether a crash may have cost the replica the tail of its acknowledged entries. If that is its only loss, it
    /// abstains but takes part in unanimous elections (docs/design/durability.md).
    /// </summary>
    public bool MayHaveLostTail { get; init; }

    /// <summary>
    /// With <see cref="MayHaveLostTail"/>: no lost entry had a higher index. Null if that is unknown.
    /// </summary>
    public LogIndex? TailBound { get; init; }

    /// <summary>
    /// A configuration known to be committed. Its entry may lie before the log's first entry or after its last. Null
    /// uses the voters passed to the core's constructor.
    /// </summary>
    public ConfigurationEntry? Committed { get; init; }

    /// <summary>The log's configuration entries after <see cref="Committed"/>, in index order.</summary>
    public IReadOnlyList<ConfigurationEntry>? Configurations { get; init; }
}
