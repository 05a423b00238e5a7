using MessagePack;

namespace Broker.Metadata;

/// <summary>
/// What a copied topic needs to serve the clients of its source (docs/design/administration.md). It stays until the
/// topic is deleted.
/// </summary>
/// <param name="FirstEpoch">
/// The lowest leader epoch of its partitions. The source's epochs are below it, and so are those of a copy that has
/// ended. So the copied records end where this epoch begins.
/// </param>
/// <param name="Opening">Null while it is being copied.</param>
[MessagePackObject]
internal sealed record TopicOrigin([property: Key(0)] int FirstEpoch, [property: Key(1)] TopicOpening? Opening)
{
    /// <summary>Leaves enough of the 32 bits for the topic's own elections.</summary>
    public const int MaxSourceEpoch = 2_000_000_000;

    /// <summary>For the elections in either cluster after their epochs were read.</summary>
    private const int EpochMargin = 1000;

    /// <param name="before">Null for a new copy.</param>
    public static TopicOrigin OfClaim(TopicOrigin? before, int sourceEpoch) =>
        new(Math.Max(before?.FirstEpoch ?? 0, sourceEpoch + EpochMargin), Opening: null);

    /// <param name="before">Null if the copy began below <see cref="FeatureLevel.TopicOrigins"/>.</param>
    public static TopicOrigin OfOpening(TopicOrigin? before, int sourceEpoch, TopicImage topic, TopicOpening opening)
    {
        int own = Math.Max(before?.FirstEpoch ?? 0, topic.Partitions.Max(each => each.Term.Value));
        return new(checked(Math.Max(own, sourceEpoch) + EpochMargin), opening);
    }
}

/// <summary>When a copied topic opened to writers, in Unix milliseconds, and its retention at that time.</summary>
[MessagePackObject]
internal sealed record TopicOpening(
    [property: Key(0)] long Time, [property: Key(1)] long RetentionMs, [property: Key(2)] long RetentionBytes)
{
    /// <summary>
    /// Whether retention must still keep a partition's copied records. Kafka deletes only whole segments, so it serves
    /// expired records until about a segment of new ones has arrived, or its newest record has expired too.
    /// </summary>
    /// <param name="newBytes">What the partition has stored after them.</param>
    public bool KeepsCopied(TopicSettings settings, long now, long newBytes) =>
        LimitOf(settings.RetentionMs) >= LimitOf(RetentionMs)
        && LimitOf(settings.RetentionBytes) >= LimitOf(RetentionBytes)
        && now - Time < LimitOf(RetentionMs)
        && newBytes < Math.Min(settings.SegmentBytes, LimitOf(RetentionBytes));

    private static long LimitOf(long value) => value < 0 ? long.MaxValue : value;
}
