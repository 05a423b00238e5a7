using Broker.Model;

namespace Broker.Replication;

/// <summary>What a disk round did for one group.</summary>
/// <param name="Index">The last flushed entry (in a relaxed group: written), in the log as the round saw it.</param>
/// <param name="Term">The term of that entry.</param>
/// <param name="Truncations">How often the log had been truncated when the round began.</param>
/// <param name="IsFull">The disk refused the entries after it.</param>
/// <param name="Bytes">The bytes that the round wrote.</param>
/// <param name="Failure">The error, if the write failed for a reason other than a full disk.</param>
internal readonly record struct DiskReport(
    LogIndex Index, Term Term, int Truncations, bool IsFull, long Bytes, string? Failure);
