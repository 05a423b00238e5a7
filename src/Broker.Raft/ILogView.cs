using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The core's read-only view of the replica's log: indexes and terms, never payloads. It includes every appended entry,
/// flushed or not. It is called only from the owner's calls into the core, and must not block.
/// </summary>
internal interface ILogView
{
    /// <summary>
    /// The lowest index whose entry can still be sent, or <see cref="LastIndex"/> + 1 if there is none.
    /// </summary>
    LogIndex FirstIndex { get; }

    /// <summary>
    /// The index of the last entry. In an empty log, the index before the log start, which is 0 for a new log.
    /// </summary>
    LogIndex LastIndex { get; }

    /// <summary>The term at <see cref="LastIndex"/>.</summary>
    Term LastTerm { get; }

    /// <summary>
    /// Returns the term of an entry, or null if it is unknown. The term of the index just before the first entry is
    /// known too (the snapshot's last included term, or 0 at index 0).
    /// </summary>
    Term? TermOf(LogIndex index);

    /// <summary>
    /// Returns the last index of the longest run that starts at <paramref name="from"/>, ends at or before
    /// <paramref name="last"/>, and whose frames fit in <paramref name="maxBytes"/>. The run always includes
    /// <paramref name="from"/>, even if that entry is larger.
    /// </summary>
    /// <param name="bytes">The size of the run's frames.</param>
    LogIndex LastIndexWithin(LogIndex from, LogIndex last, long maxBytes, out long bytes);

    /// <summary>
    /// Returns the highest index at or below <paramref name="at"/> whose term is at most <paramref name="term"/>, or
    /// the index before the log's first entry if there is none.
    /// </summary>
    LogIndex LastIndexAtOrBelowTerm(Term term, LogIndex at);
}
