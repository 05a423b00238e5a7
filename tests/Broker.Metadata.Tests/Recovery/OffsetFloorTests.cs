using System.Buffers;
using System.Collections.Immutable;
using Broker.Model;
using Xunit;

namespace Broker.Metadata.Tests;

/// <summary>Which offsets a recovery skips. Brokers 1 to 3 have the replicas, and broker 4 has none.</summary>
public sealed class OffsetFloorTests
{
    private const long Step = OffsetFloor.Step;

    private static readonly ClusterId Old = ClusterId.New(new Random(1));
    private static readonly PartitionId Partition = new(TopicId.New(new Random(2)), 0);

    private static readonly ReplicaPosition Intact =
        new(new Term(1), new LogIndex(9), new Term(1)) { NextOffset = new(100), IsIntact = true };

    [Theory]
    [InlineData(100, Step)]
    [InlineData(Step - 1, 2 * Step)]
    [InlineData((5 * Step) + 7, 6 * Step)]
    public void A_minority_continues_far_beyond_its_end(long end, long next)
    {
        RecoveryPlan plan = Recover(ImageOf(), (1, Intact with { NextOffset = new(end) }));

        Assert.Equal(new OffsetGap(end, next), plan.Partitions[Partition].Gap);
        Assert.Equal<OffsetGap>([new(end, next)], plan.Metadata.Image.GapsOf(Partition).All);
    }

    [Fact]
    public void A_majority_skips_nothing_unless_it_may_lack_records()
    {
        Assert.Null(GapOf((1, Intact), (2, Intact with { LastIndex = new(3), NextOffset = new(5) })));
        Assert.NotNull(GapOf((1, Intact), (2, Intact with { IsIntact = false })));
        Assert.NotNull(GapOf((1, Intact), (4, Intact)));
        Assert.NotNull(GapOf((1, Intact with { Voters = Ids(1, 5, 6) }), (2, Intact with { LastIndex = new(3) })));

        // With all brokers there, the directories may be snapshots.
        Assert.NotNull(GapOf((1, Intact), (2, Intact), (3, Intact), (4, null)));

        static OffsetGap? GapOf(params (int, ReplicaPosition?)[] logs) =>
            Recover(ImageOf(), logs).Partitions[Partition].Gap;
    }

    [Fact]
    public void A_later_recovery_passes_an_earlier_one_even_without_a_log()
    {
        ClusterImage first = Recover(ImageOf(), (1, Intact)).Metadata.Image;
        first = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(first)));

        Assert.Equal<OffsetGap>([new(0, 2 * Step)], GapsAfter(4, null));
        Assert.Equal<OffsetGap>([new(50, 2 * Step)], GapsAfter(2, Intact with { NextOffset = new(50) }));
        Assert.Equal<OffsetGap>([new(100, 2 * Step)], GapsAfter(2, Intact with { NextOffset = new(Step) }));
        Assert.Equal<OffsetGap>(
            [new(100, Step), new(Step + 5, 2 * Step)], GapsAfter(2, Intact with { NextOffset = new(Step + 5) }));

        ImmutableArray<OffsetGap> GapsAfter(int broker, ReplicaPosition? log) =>
            Recover(first, (broker, log)).Metadata.Image.GapsOf(Partition).All;
    }

    [Fact]
    public void Internal_topics_and_a_recovery_that_an_earlier_release_began_skip_nothing()
    {
        Assert.Empty(Recover(ImageOf(InternalTopics.ConsumerOffsets), (1, Intact)).Metadata.Image.OffsetGaps);
        Assert.Null(Recover(ImageOf(), (1, Intact with { NextOffset = null })).Partitions[Partition].Gap);
    }

    [Fact]
    public void A_running_copy_keeps_the_gaps_that_it_has_yet_to_reach()
    {
        TopicId topic = Partition.Topic;
        ClusterImage image = ImageOf().Then(new TopicCopyChanged(topic, new("source", topic, 1)))
            .Then(new OffsetGapsRestored(topic, [new(0, 500, Step)]));

        Assert.Equal<OffsetGap>([new(500, Step)], Recover(image, (1, Intact)).Metadata.Image.GapsOf(Partition).All);
    }

    [Fact]
    public void The_gaps_are_not_audited_and_leave_with_their_topic()
    {
        ClusterImage image = OffsetFloor.Record(ImageOf(), [(Partition, 100, Step)]);

        Assert.Equal(ImageHash.Of(ImageOf()), ImageHash.Of(image));
        Assert.Empty(image.Apply([new TopicDeleted(Partition.Topic)], 2).OffsetGaps);
    }

    [Theory]
    [InlineData(60, 5, 55)]
    [InlineData(60, 11, 29)]
    [InlineData(60, 25, 5)]
    [InlineData(40, 3, 27)]
    [InlineData(25, 2, 23)]
    public void Counting_backwards_passes_the_gaps(long end, long count, long first)
    {
        OffsetGaps gaps = OffsetGaps.None.With(new(10, 20)).With(new(30, 50));

        Assert.Equal(first, gaps.Before(end, count));
        Assert.Equal(count, gaps.Distance(first, end));
    }

    private static ImmutableArray<BrokerId> Ids(params int[] ids) => [.. ids.Select(id => new BrokerId(id))];

    private static ClusterImage ImageOf(string topic = "orders")
    {
        var address = new HostAndPort("localhost", 1);
        var created = new TopicCreated(Partition.Topic, topic, [Ids(1, 2, 3)], ClusterImage.Empty.ConfigsOf(default));
        return ClusterImage.Empty.Apply([new ClusterCreated(Old, FeatureLevel.Newest), created], 1) with
        {
            Brokers = Ids(1, 2, 3, 4).ToImmutableSortedDictionary(
                id => id, id => new BrokerRegistration(new(id, default, default, address, [], null, 1, 1), 1, false)),
        };
    }

    private static RecoveryPlan Recover(ClusterImage image, params (int Broker, ReplicaPosition? Log)[] survivors) =>
        RecoveryPlan.Make(
            ClusterLineage.Successor(image.ClusterId, Ids(1)),
            survivors.Select(each => new SurvivorInventory(
                new BrokerId(each.Broker),
                new StoredMetadata(image, 1, Ids(1, 2, 3)),
                each.Log is { } log ? new Dictionary<PartitionId, ReplicaPosition> { [Partition] = log } : [])))!;
}
