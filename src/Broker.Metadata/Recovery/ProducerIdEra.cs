using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Each recovery or restore starts a new era of producer ids, because the lost brokers may have assigned ids that the
/// surviving metadata lacks. So an id shows whether it is older than the last recovery.
/// </summary>
internal static class ProducerIdEra
{
    private const long Size = 1_000_000_000_000;

    /// <summary>Kafka and earlier releases count from the start of an era, and stay far below this.</summary>
    private const long SharedSize = Size / 10;

    /// <summary>0 unless the cluster was recovered or restored. Each time, it increases.</summary>
    public static int Of(ClusterImage image) => (int)(image.NextProducerId / Size);

    public static int Of(ProducerId producer) => (int)(producer.Value / Size);

    /// <summary>Whether a recovery or restore from the image retires its producer ids.</summary>
    public static bool CanRetire(ClusterImage image) => image.Level >= FeatureLevel.ProducerIdEras;

    /// <summary>The next producer id of a cluster that is recovered or restored from the image.</summary>
    public static long After(ClusterImage image) =>
        CanRetire(image) ? (Of(image) + 1L) * Size : image.NextProducerId + Size;

    /// <summary>
    /// Whether other clusters issue this id too, so that it must no longer be issued here. A producer keeps its id when
    /// its address leads to another cluster, which would take its batches for duplicates of its own producer's.
    /// </summary>
    public static bool IsShared(ClusterImage image, long id) =>
        image.Level >= FeatureLevel.ProducerIdEras && id % Size < SharedSize;

    /// <summary>
    /// Where the next block starts. Other clusters have the same era, as have two recoveries from one state. So the
    /// first block starts at a random point after the shared ids, and leaves at least 40% of the era.
    /// </summary>
    public static long NextBlock(ClusterImage image, ProcessIncarnation random) => IsShared(image, image.NextProducerId)
        ? (Of(image) * Size) + SharedSize + (Crc32C.Compute(random.Value.ToByteArray()) * (Size / 2 / uint.MaxValue))
        : image.NextProducerId;

    public static bool MayStartBlock(ClusterImage image, long first) => first == image.NextProducerId
        || (IsShared(image, image.NextProducerId) && first > image.NextProducerId && first / Size == Of(image));

    /// <summary>
    /// Whether the id is of another era. Its coordinator and partitions may have lost different parts of its history,
    /// so it takes part in no further transaction.
    /// </summary>
    public static bool IsRetired(ClusterImage image, ProducerId producer) =>
        image.HasRetiredProducerIds && Of(producer) != Of(image);
}
