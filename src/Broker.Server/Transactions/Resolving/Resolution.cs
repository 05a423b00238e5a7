namespace Broker.Server.Transactions.Resolving;

/// <summary>One coordinator's response about a retired producer's open transaction.</summary>
internal enum Resolution : byte
{
    /// <summary>The coordinator is unavailable, or has not stored the abort yet.</summary>
    Retry,

    /// <summary>Its log has no record with this producer id.</summary>
    UnknownProducer,

    Commit,

    /// <summary>Its log does not show that the transaction committed.</summary>
    Abort,
}
