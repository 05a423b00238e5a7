namespace Broker.Server.Handlers.Transactions;

/// <summary>The Kafka feature whose level 2 makes clients use transactions V2 (KIP-890). It is fixed.</summary>
internal static class TransactionFeature
{
    public const string Name = "transaction.version";
    public const short Oldest = 1;
    public const short Newest = 2;
}
