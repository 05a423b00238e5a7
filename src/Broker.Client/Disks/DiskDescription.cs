using Broker.Model;

namespace Broker.Client.Disks;

/// <summary>A broker's disk usage.</summary>
/// <param name="TotalBytes">The size of the file system that holds its data directory, or -1 if not reported.</param>
/// <param name="UsableBytes">The space still available for records, or -1 if not reported.</param>
/// <param name="Replicas">The log size of each of its replicas, in bytes.</param>
internal sealed record DiskDescription(
    BrokerId Broker, long TotalBytes, long UsableBytes, IReadOnlyDictionary<TopicPartition, long> Replicas)
{
    /// <summary>Whether all its log directories are cordoned, so that plans give it no new replicas.</summary>
    public bool IsCordoned { get; init; }
}
