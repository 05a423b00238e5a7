namespace Broker.Server.Partitions.Transactions;

/// <summary>What a partition knows of a retired producer's open transaction. Records do not have its number.</summary>
/// <param name="Epoch">Null if the transaction has only acknowledged jobs here, which stores no epoch.</param>
/// <param name="After">The number in the producer's last marker; -1 if there is none.</param>
/// <param name="IsNext">It is certain that no transaction with a higher number has ended here.</param>
internal sealed record RetiredTransaction(
    string Topic, int Partition, long Producer, short? Epoch, long After, bool IsNext);
