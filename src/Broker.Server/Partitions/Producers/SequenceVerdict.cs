namespace Broker.Server.Partitions.Producers;

/// <summary>The result of checking a batch or marker against the producer table.</summary>
internal enum SequenceVerdict
{
    /// <summary>
    /// The next expected sequence, or 0 for a new producer or epoch. An expired producer may use any (KIP-360).
    /// </summary>
    Accept,

    /// <summary>
    /// A retry of one of the last five batches. It gets the original's offset, once that is committed.
    /// </summary>
    Duplicate,

    /// <summary>There is a gap before the batch, or it is older than the last five.</summary>
    OutOfOrder,

    /// <summary>A newer epoch of this producer has written.</summary>
    StaleEpoch,

    /// <summary>The batch is not transactional, but its producer has an open transaction.</summary>
    NotOfTransaction,

    /// <summary>The log has a marker from a newer coordinator epoch.</summary>
    StaleCoordinator,
}
