using Broker.Server.Budgets;
using Broker.Storage;

namespace Broker.Server.Partitions;

/// <summary>One record batch within its request's buffer.</summary>
/// <param name="Buffer">Held by the caller until the produce call completes; the partition retains it if it needs it
/// longer.</param>
/// <param name="Exclusive">
/// The batch is alone in its request: the bytes of the buffer before <paramref name="Start"/>, at least
/// <see cref="EntryFrame.HeaderSize"/> of them, may be overwritten, so that the frame is sealed in place without a
/// copy.
/// </param>
internal readonly record struct ProduceBatch(SharedBuffer Buffer, int Start, int Length, bool Exclusive)
{
    /// <summary>The request's transactional id, which a transactional batch requires.</summary>
    public string? TransactionalId { get; init; }

    /// <summary>A transactional batch adds its partition to the transaction (KIP-890, part 2).</summary>
    public bool JoinsTransaction { get; init; }

    /// <summary>No unacknowledged batch precedes it, so an unknown producer may start at its sequence.</summary>
    public bool MayStartSequence { get; init; }

    /// <summary>
    /// Exempt from the backlog limit, because a full queue and its full dead-letter topic would wait for each other.
    /// It only moves jobs between the two, so their sum stays bounded.
    /// </summary>
    internal bool IsOwnRedrive { get; init; }

    internal BudgetClient Client { get; init; }
}
