namespace Broker.Server.Transactions;

/// <summary>The state of a transaction. The values are those of Kafka's records.</summary>
internal enum TransactionStatus : sbyte
{
    /// <summary>The id has a producer, which has not begun a transaction.</summary>
    Empty = 0,

    Ongoing = 1,

    /// <summary>The commit is final, and the markers are being written.</summary>
    PrepareCommit = 2,

    /// <summary>The abort is final, and the markers are being written.</summary>
    PrepareAbort = 3,

    /// <summary>All partitions have their markers.</summary>
    CompleteCommit = 4,

    /// <summary>All partitions have their markers.</summary>
    CompleteAbort = 5,
}
