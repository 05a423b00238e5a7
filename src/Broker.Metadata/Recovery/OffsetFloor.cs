using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Decides where partitions continue after a loss of data, so that no offset of the lost cluster is used again. All
/// partitions get the same floor, a multiple of <see cref="Step"/>. Pure.
/// </summary>
internal static class OffsetFloor
{
    /// <summary>
    /// A partition reaches this many offsets after three years of 10,000 records per second. Skipping them takes 53 KiB
    /// of log, and 9,000 steps stay below 2^53, up to which JSON numbers are exact.
    /// </summary>
    public const long Step = 1_000_000_000_000;

    /// <summary>A restore also passes two recoveries, which may have followed its point without a trace.</summary>
    private const int RestoreSteps = 3;

    /// <param name="ends">Of the surviving logs.</param>
    public static long OfRecovery(ClusterImage image, IEnumerable<long> ends) => Above(image, ends, steps: 1);

    /// <param name="ends">Of the backup's logs, and the floors of earlier restores.</param>
    public static long OfRestore(ClusterImage image, IEnumerable<long> ends) => Above(image, ends, RestoreSteps);

    /// <summary>
    /// Clients keep no positions in internal topics. The log end is the only progress of a topic restore or a copy,
    /// whose records keep their offsets.
    /// </summary>
    public static bool AppliesTo(ClusterImage image, TopicImage topic) =>
        !InternalTopics.IsInternal(topic.Name) && !IsBeingFilled(image, topic.Id);

    /// <summary>Records the gaps in the image of the new cluster.</summary>
    /// <param name="logs">The end of each log that is kept, and the offset at which it continues.</param>
    public static ClusterImage Record(ClusterImage image, IEnumerable<(PartitionId Id, long End, long Next)> logs)
    {
        var all = image.OffsetGaps.Clear().ToBuilder();
        foreach ((PartitionId id, long end, long next) in logs)
        {
            // A topic restore or a copy continues, and so reaches the gaps after the end of its log.
            OffsetGaps gaps = IsBeingFilled(image, id.Topic) ? image.GapsOf(id)
                : next > end ? image.GapsOf(id).With(new(end, next))
                : image.GapsOf(id).Below(end);
            if (!gaps.All.IsEmpty)
                all[id] = gaps;
        }

        return image with { OffsetGaps = all.ToImmutable() };
    }

    private static bool IsBeingFilled(ClusterImage image, TopicId topic) =>
        image.TopicRestores.ContainsKey(topic) || image.RunningCopyOf(topic) is not null;

    // Rounding leaves at least half a step after the highest known offset.
    private static long Above(ClusterImage image, IEnumerable<long> ends, int steps)
    {
        long highest = ends.Concat(image.OffsetGaps.Values.Select(gaps => gaps.End)).DefaultIfEmpty().Max();
        return (((highest + (Step / 2)) / Step) + steps) * Step;
    }
}
