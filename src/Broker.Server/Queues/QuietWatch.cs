using Broker.Server.Partitions;

namespace Broker.Server.Queues;

/// <summary>
/// Stands for a share session's fetches in a drained share-partition, which they do not visit until it wakes the watch.
/// Thread-safe.
/// </summary>
internal abstract class QuietWatch : PartitionWaiter
{
    public abstract string Member { get; }

    /// <summary>Whether the session has a fetch in progress.</summary>
    public abstract bool IsFetching { get; }

    /// <summary>Whether that fetch can still acquire, and so is due a fair share of new records.</summary>
    public abstract bool IsCompeting { get; }

    /// <summary>The timestamp at which the session's last fetch ended.</summary>
    public abstract long FetchedAt { get; }
}
