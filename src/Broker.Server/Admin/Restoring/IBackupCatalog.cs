using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Routing;

namespace Broker.Server.Admin.Restoring;

/// <summary>
/// What a topic restore needs from the backups. Thread-safe. Failures are <see cref="IOException"/>s.
/// </summary>
internal interface IBackupCatalog
{
    /// <summary>The latest point that has a topic of this name, among those up to a time or with a number.</summary>
    Task<FoundPoint?> FindAsync(string topic, DateTimeOffset? time, long? number, CancellationToken cancellation);

    /// <summary>The last point before the given one in which another topic had this name.</summary>
    Task<FoundPoint?> FindPredecessorAsync(string topic, FoundPoint point, CancellationToken cancellation);

    /// <summary>The size of each partition.</summary>
    Task<long[]> BytesOfAsync(TopicRestore restore, CancellationToken cancellation);

    /// <summary>Downloads the topic's backup, and describes each loss.</summary>
    Task SurveyAsync(TopicRestore restore, Action<string> lost, CancellationToken cancellation);

    /// <summary>Keeps a point until the restore into a topic has ended. Call it before creating the topic.</summary>
    Task HoldAsync(long point, TopicId topic, CancellationToken cancellation);

    /// <summary>The offset gaps of the topic; none is beyond the restored records.</summary>
    Task<PartitionGap[]> GapsOfAsync(TopicRestore restore, CancellationToken cancellation);

    /// <summary>The offsets of consumer groups, by group; none is beyond the restored records.</summary>
    Task<ILookup<string, ReadPosition>> OffsetsOfAsync(TopicRestore restore, CancellationToken cancellation);

    /// <summary>The keys and values of the schema registry's log in the point with this number.</summary>
    IAsyncEnumerable<KeyValuePair<byte[], byte[]?>> ReadSchemasAsync(long number, CancellationToken cancellation);

    /// <summary>Asks all live brokers. A partition may be reported twice, or not at all.</summary>
    Task<IReadOnlyList<PartitionProgress>> ProgressAsync(CancellationToken cancellation);
}

/// <summary>The extension that has the backups.</summary>
internal interface IBackups
{
    /// <summary>Null if backups are off.</summary>
    IBackupCatalog? Catalog { get; }

    /// <inheritdoc cref="Catalog"/>
    IBackupPoints? Points { get; }
}

/// <param name="Carried">The partitions whose backup is older than the point, each with its time.</param>
/// <param name="IsUnproven">It may hold a part of a transaction.</param>
internal sealed record FoundPoint(
    long Number, DateTimeOffset Time, ClusterImage Image, IReadOnlyDictionary<PartitionId, DateTimeOffset> Carried,
    bool IsUnproven)
{
    /// <summary>The options by which the cluster then discarded data; null if it did not record its settings.</summary>
    public BrokerOptions? Rules { get; init; }

    /// <summary>Of a partial point, the last complete one; null if there is none.</summary>
    public long? LastComplete { get; init; }
}

/// <param name="IsDone">Everything is committed.</param>
internal sealed record PartitionProgress(PartitionId Id, long RemainingOffsets, bool IsDone, string? Error);
