using Broker.Model;

namespace Broker.Client.Disks;

/// <summary>The disk usage of the brokers that responded.</summary>
/// <param name="Silent">The brokers that did not respond or returned an error, with the reason.</param>
internal sealed record DiskSurvey(
    IReadOnlyDictionary<BrokerId, DiskDescription> Disks, IReadOnlyDictionary<BrokerId, string> Silent)
{
    /// <summary>An empty survey.</summary>
    public static readonly DiskSurvey Nothing =
        new(new Dictionary<BrokerId, DiskDescription>(), new Dictionary<BrokerId, string>());

    /// <summary>Returns the size of the partition's largest replica in bytes, or 0 if no broker reported one.</summary>
    public long SizeOf(TopicPartition partition) => Disks.Values
        .Select(disk => disk.Replicas.GetValueOrDefault(partition))
        .DefaultIfEmpty()
        .Max();

    /// <summary>
    /// Whether a broker has disk space for a replica of this size plus 10%. True if its free space is unknown.
    /// </summary>
    public bool HasRoom(BrokerId broker, long bytes) =>
        !Disks.TryGetValue(broker, out DiskDescription? disk) || disk.UsableBytes < 0
        || disk.UsableBytes > bytes + (bytes / 10);
}
