using Broker.Model;

namespace Broker.Server.Partitions.Producers;

/// <summary>
/// A batch in a producer's window. A duplicate gets its offset, which survives segment deletion and restarts. The index
/// serves only to wait for an uncommitted batch, and is zero after a restore from a checkpoint.
/// </summary>
internal readonly record struct StoredBatch(
    int FirstSequence, int LastSequence, Offset BaseOffset, long Timestamp, LogIndex Index)
{
    public Offset LastOffset => BaseOffset + ((LastSequence - FirstSequence) & int.MaxValue);
}
