using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Copying;
using Broker.Server.Configuration;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Admin;

/// <summary>Adds a topic's <see cref="TopicOrigin"/> and offset gaps to the changes of its copy. Pure.</summary>
/// <param name="now">In Unix milliseconds.</param>
internal sealed class CopyOrigins(ClusterImage image, TopicConfigDefaults defaults, long now)
{
    public static bool IsValid(CopyState wanted) => wanted.SourceEpoch is >= 0 and <= TopicOrigin.MaxSourceEpoch
        && (wanted.Gaps ?? []).All(gap => gap is { Partition: >= 0, First: >= 0 } && gap.First < gap.End)
        && (wanted.Gaps ?? []).GroupBy(gap => gap.Partition).All(gaps => gaps.Count() <= OffsetGaps.MaxCount
            && gaps.Zip(gaps.Skip(1)).All(pair => pair.First.End < pair.Second.First));

    /// <summary>Whether the change ends a running copy, and lets clients write.</summary>
    public static bool Opens(ChangeTopicCopy step) =>
        step is { Before: { CutoverEnd: null }, After: null or { CutoverEnd: not null } };

    /// <summary>The partitions whose end offsets <see cref="Open"/> needs.</summary>
    public IEnumerable<TopicPartition> PartitionsWithGaps(TopicImage topic) =>
        GapsOf(topic).Select(gap => new TopicPartition(topic.Name, gap.Partition)).Distinct();

    public ChangeTopicCopy Claim(ChangeTopicCopy step, TopicImage topic, CopyState wanted) => With(
        step,
        topic,
        TopicOrigin.OfClaim(image.TopicOrigins.GetValueOrDefault(topic.Id), wanted.SourceEpoch),
        from gap in wanted.Gaps ?? []
        where gap.Partition < topic.Partitions.Count
        orderby gap.Partition
        select new PartitionGap(gap.Partition, gap.First, gap.End));

    /// <summary>New records take the offsets of a gap that the copy has not passed, so that gap is removed.</summary>
    public ChangeTopicCopy Open(
        ChangeTopicCopy step, TopicImage topic, CopyState wanted, Dictionary<TopicPartition, long> ends)
    {
        TopicSettings settings = defaults.SettingsOf(topic);
        TopicOrigin origin = TopicOrigin.OfOpening(
            image.TopicOrigins.GetValueOrDefault(topic.Id), wanted.SourceEpoch, topic,
            new(now, settings.RetentionMs, settings.RetentionBytes));
        return With(step, topic, origin, GapsOf(topic).Where(gap => gap.End <= ends[new(topic.Name, gap.Partition)]));
    }

    private ChangeTopicCopy With(
        ChangeTopicCopy step, TopicImage topic, TopicOrigin origin, IEnumerable<PartitionGap> gaps) =>
        image.Level < FeatureLevel.TopicOrigins ? step
        : step with { Origin = origin, Gaps = gaps.SequenceEqual(GapsOf(topic)) ? null : [.. gaps] };

    private IEnumerable<PartitionGap> GapsOf(TopicImage topic) =>
        from index in Enumerable.Range(0, topic.Partitions.Count)
        from gap in image.GapsOf(new PartitionId(topic.Id, index)).All
        select new PartitionGap(index, gap.First, gap.End);
}
