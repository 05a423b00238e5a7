namespace Broker.Server.Transactions.Verifying;

/// <summary>A partition leader's request to verify that an open transaction includes the partition.</summary>
/// <param name="Joins">Adds the partition, and begins the transaction if necessary.</param>
internal sealed record VerificationRequest(
    string Id, long Producer, short Epoch, string Topic, int Partition, bool Joins);
