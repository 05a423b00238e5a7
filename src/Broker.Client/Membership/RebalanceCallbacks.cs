using Broker.Model;

namespace Broker.Client;

/// <summary>
/// Called with the partitions that a rebalance adds or removes, never with none. Callbacks run one at a time, between
/// iterations of the read loop, while heartbeats continue. Only unsubscribing and disposal do not wait for the current
/// iteration. The token is cancelled after <see cref="ConsumerOptions.MaxProcessingTime"/>. An exception is logged and
/// thrown by the next read; the rebalance continues.
/// </summary>
public sealed record RebalanceCallbacks
{
    /// <summary>Runs before any record of the partitions is returned. It may seek or pause them.</summary>
    public Func<IReadOnlyList<TopicPartition>, CancellationToken, Task>? OnAssigned { get; init; }

    /// <summary>Runs while the partitions are still owned, before the automatic commit.</summary>
    public Func<IReadOnlyList<TopicPartition>, CancellationToken, Task>? OnRevoked { get; init; }

    /// <summary>Replaces <see cref="OnRevoked"/> when other members may own the partitions. Commits fail.</summary>
    public Func<IReadOnlyList<TopicPartition>, CancellationToken, Task>? OnLost { get; init; }
}
