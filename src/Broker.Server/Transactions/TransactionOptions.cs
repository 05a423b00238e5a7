namespace Broker.Server.Transactions;

/// <summary>Settings for transactions and the __transaction_state topic.</summary>
public sealed record TransactionOptions
{
    public required int TopicPartitions { get; init; }

    public required int TopicReplicas { get; init; }

    /// <summary>The longest transaction timeout that a producer may request.</summary>
    public required TimeSpan MaxTimeout { get; init; }

    /// <summary>How long an id without an open transaction is retained.</summary>
    public required TimeSpan IdExpiration { get; init; }
}
