namespace Broker.Chaos.Programs.Traffic;

/// <summary>What a message to or from the program means. Unless stated, it has not been forwarded yet.</summary>
[Flags]
internal enum Moment
{
    None = 0,

    /// <summary>A write: a produce request, a publish or a transfer.</summary>
    Output = 1,

    /// <summary>Its successful response.</summary>
    OutputStored = 2,

    /// <summary>A request that commits offsets or acknowledges jobs, outside a transaction.</summary>
    Commit = 4,

    /// <summary>Its successful response, or a <see cref="OneWayCommit"/> that has just been forwarded.</summary>
    CommitStored = 8,

    /// <summary>A request that adds offsets or AMQP acknowledgements to a transaction.</summary>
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

    /// <summary>A message with records for the program.</summary>
    Delivery = 1024,

    /// <summary>Such a message has just been forwarded.</summary>
    Delivered = 2048,

    /// <summary>A commit that gets no response.</summary>
    OneWayCommit = 4096,

    /// <summary>A request for records, or a subscription.</summary>
    Read = 8192,

    /// <summary>The moments of an AMQP acknowledgement.</summary>
    Acknowledgement = Commit | OneWayCommit,

    /// <summary>The moments of a delivery with automatic acknowledgement, which is its own commit.</summary>
    SettledDelivery = Delivery | Commit | CommitStored,
}
