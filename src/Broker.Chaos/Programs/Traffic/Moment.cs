namespace Broker.Chaos.Programs.Traffic;

/// <summary>What a request or response of the program means. The message has not been delivered yet.</summary>
[Flags]
internal enum Moment
{
    None = 0,

    /// <summary>A Produce request.</summary>
    Output = 1,

    /// <summary>Its successful response.</summary>
    OutputStored = 2,

    /// <summary>A request that commits offsets or acknowledges jobs, outside a transaction.</summary>
    Commit = 4,

    /// <summary>Its successful response.</summary>
    CommitStored = 8,

    /// <summary>A request that adds offsets to a transaction.</summary>
    TransactionOffsets = 16,

    /// <summary>Such a request with the group's generation, which the coordinator checks.</summary>
    FencedOffsets = 32,

    /// <summary>A request that commits a transaction.</summary>
    TransactionCommit = 64,

    /// <summary>Its successful response.</summary>
    TransactionStored = 128,

    /// <summary>A heartbeat response that announces a rebalance or carries an assignment.</summary>
    RebalanceNotice = 256,

    /// <summary>A request that joins a classic group, or confirms a revocation in the consumer protocol.</summary>
    Rejoin = 512,
}
