namespace Broker.Server.Partitions;

/// <summary>Waits for something to change in a partition.</summary>
internal abstract class PartitionWaiter
{
    /// <summary>Called once, on any thread. Must not block.</summary>
    public abstract void Wake();
}
