namespace Broker.Server.Partitions.Transactions;

/// <summary>What a partition knows of a retired producer's open transaction. Records do not have its number.</summary>
/// <param name="Epoch">Null if the transaction has only acknowledged jobs here, which stores no epoch.</param>
/// <param name="After">The number in the producer's last marker; -1 if there is none.</param>
/// <param name="IsNext">
/// The producer has not expired here since that marker, and no marker without a number is known. One may have been
/// evicted, or deleted with a former topic of this name.
/// </param>
internal sealed record RetiredTransaction(
    string Topic, int Partition, long Producer, short? Epoch, long After, bool IsNext)
{
    /// <summary>The producer has markers here, but none with a number.</summary>
    public bool HasUnnumberedMarker { get; init; }

    /// <summary>The offset of the transaction's first batch; null if it has none.</summary>
    public long? FirstOffset { get; init; }

    /// <summary>The sequence of that batch; null if it has none, or could not be read.</summary>
    public int? FirstSequence { get; init; }
}
