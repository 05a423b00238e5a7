namespace Broker.Server.Partitions.Transactions;

/// <summary>The result of writing a transaction marker.</summary>
internal enum EndOutcome : byte
{
    /// <summary>The marker is committed, or the transaction had already ended.</summary>
    Ended,

    /// <summary>Nothing was written: this replica is not the leader in the expected term.</summary>
    NotLeader,

    /// <summary>The marker may or may not be written, so it must be sent again.</summary>
    Unknown,

    /// <summary>
    /// The producer or coordinator epoch is fenced. Its successor ends the transaction, or already has.
    /// </summary>
    Fenced,
}
