using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Each recovery or restore starts a new era of producer ids, because the lost brokers may have assigned ids that the
/// surviving metadata lacks. So an id shows whether it is older than the last recovery.
/// </summary>
internal static class ProducerIdEra
{
    private const long Size = 1_000_000_000_000;

    /// <summary>0 unless the cluster was recovered or restored. Each time, it increases.</summary>
    public static int Of(ClusterImage image) => (int)(image.NextProducerId / Size);

    public static int Of(ProducerId producer) => (int)(producer.Value / Size);

    /// <summary>Whether a recovery or restore from the image retires its producer ids.</summary>
    public static bool CanRetire(ClusterImage image) => image.Level >= FeatureLevel.ProducerIdEras;

    /// <summary>The next producer id of a cluster that is recovered or restored from the image.</summary>
    public static long After(ClusterImage image) =>
        CanRetire(image) ? (Of(image) + 1L) * Size : image.NextProducerId + Size;

    /// <summary>
    /// Where the next block starts. Two recoveries from one state get the same era, so the first block starts at a
    /// random point of its first half.
    /// </summary>
    public static long NextBlock(ClusterImage image, ProcessIncarnation random) => image.NextProducerId
        + (IsUnused(image) ? Crc32C.Compute(random.Value.ToByteArray()) * (Size / 2 / uint.MaxValue) : 0);

    public static bool MayStartBlock(ClusterImage image, long first) => first == image.NextProducerId
        || (IsUnused(image) && first / Size == Of(image));

    /// <summary>
    /// Whether the id is of another era. Its coordinator and partitions may have lost different parts of its history,
    /// so it takes part in no further transaction.
    /// </summary>
    public static bool IsRetired(ClusterImage image, ProducerId producer) =>
        image.HasRetiredProducerIds && Of(producer) != Of(image);

    private static bool IsUnused(ClusterImage image) =>
        image.Level >= FeatureLevel.ProducerIdEras && Of(image) > 0 && image.NextProducerId % Size == 0;
}
