namespace Broker.Client.Queues;

/// <summary>The settings of a new queue. Immutable.</summary>
public sealed record QueueSettings
{
    /// <summary>The number of partitions. Null uses the cluster's default.</summary>
    public int? Partitions { get; init; }

    /// <summary>Also applies to the dead-letter topic. Null uses the cluster's default.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>
    /// The backlog in bytes at which a partition rejects new records; -1 for no limit. Default 1 GiB.
    /// </summary>
    public long MaxBytes { get; init; } = 1L << 30;

    /// <summary>Group configs (<c>share.*</c> and <c>errors.*</c>) and topic configs that replace defaults.</summary>
    public IReadOnlyDictionary<string, string?> Configs { get; init; } = new Dictionary<string, string?>();

    /// <summary>
    /// Turns an existing topic of this name into the queue, instead of failing. Its records become jobs, and are
    /// deleted when they are finished.
    /// </summary>
    public bool ConvertTopic { get; init; }
}
