using System.Buffers;
using System.Collections.Immutable;
using Broker.Model;
using MessagePack;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class ImageCodecTests
{
    [Fact]
    public void A_snapshot_of_the_first_level_is_still_read()
    {
        ClusterImage image = ClusterImage.Empty.Apply([new ClusterCreated(Cluster.Id, FeatureLevel.Oldest)], 1)
            .Then(Cluster.Broker(1)).Then(Cluster.Broker(2))
            .Then(new TopicCreated(
                Cluster.Topic(1), "t", [Cluster.Ids(2, 1)], ImmutableSortedDictionary<string, string>.Empty))
            .Then(new LeadershipReported([Cluster.Report(1, 0, 4, 2, 1, 2)]));
        byte[] bytes = AsFirstLevelWrote(ImageCodec.Encode(image));
        ClusterImage read = ImageCodec.Decode(new ReadOnlySequence<byte>(bytes));
        PartitionImage partition = read.Topics["t"].Partitions[0];
        Assert.Equal(Cluster.Ids(2, 1), partition.Replicas);
        Assert.Equal(new BrokerId(2), partition.Leader);
        Assert.Equal(image.Topics["t"].Partitions[0].CreatedAt, partition.CreatedAt);
        Assert.Null(partition.Reassignment);
        Assert.Empty(partition.Removed);
        Assert.Empty(partition.Later);
        Assert.Empty(partition.Removing);
        Assert.DoesNotContain(read.Brokers.Values, broker => broker.IsDraining);
        Assert.Empty(read.BrokerConfigs);
        Assert.False(partition.IsPinned || read.BalancesByDefault);
    }

    [Fact]
    public void Pins_and_the_default_of_the_balancer_are_in_a_snapshot()
    {
        ClusterImage image = Cluster.OfSize(3);
        image = image.Then(Cluster.Create(image, Cluster.Wish("t", 2, 3)))
            .Then(new PartitionsPinned(Cluster.Topic(1), [1], true));
        ClusterImage read = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));
        Assert.Equal([false, true], read.Topics["t"].Partitions.Select(partition => partition.IsPinned));
        Assert.True(read.BalancesByDefault);
    }

    [Theory]
    [InlineData(11, 0)]
    [InlineData(12, 12)]
    public void The_level_of_a_creation_is_stored_only_if_no_release_would_drop_it(int level, int stored)
    {
        ClusterImage image = ClusterImage.Empty.Then(new ClusterCreated(Cluster.Id, level));

        Assert.Equal(stored, ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image))).CreatedAtLevel);
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(11, true)]
    public void Only_a_new_cluster_adapts_its_catch_up_rate_and_hashes_that_field(int level, bool isNew)
    {
        ClusterImage created = ClusterImage.Empty.Then(new ClusterCreated(Cluster.Id, level));
        ClusterImage image = isNew ? created : created.Then(new FeatureLevelRaised(FeatureLevel.Newest));

        Assert.Equal(isNew, ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image))).AdaptsCatchUp);
        Assert.Equal(isNew, ImageHash.Of(created) != ImageHash.Of(created with { AdaptsCatchUp = !isNew }));
    }

    /// <summary>During an upgrade, brokers of both versions compare these hashes.</summary>
    [Fact]
    public void An_image_of_level_11_has_the_hash_that_release_1_2_computes() => Assert.Equal(
        0x088AFA3FBF222334UL, ImageHash.Of(ClusterImage.Empty.Then(new ClusterCreated(Cluster.Id, 11))));

    [Fact]
    public void An_image_of_level_12_has_the_hash_that_release_1_3_computes() =>
        Assert.Equal(0xDEFDF707737D26D3UL, ImageHash.Of(ClusterImage.Empty with { Level = 12 }));

    [Fact]
    public void An_image_of_level_13_has_the_hash_that_release_1_4_computes() =>
        Assert.Equal(0x0FF330BBE048A245UL, ImageHash.Of(ClusterImage.Empty with { Level = 13 }));

    [Fact]
    public void Static_settings_are_in_a_snapshot_and_end_with_the_registration()
    {
        Dictionary<string, string> settings = new() { ["log.retention.ms"] = "-1" };
        ClusterImage before = ClusterImage.Empty.Then(new ClusterCreated(Cluster.Id, 13)).Then(Cluster.Broker(1, "a"));
        ClusterImage image = before.Then(StaticSettingsReported.IfChanged(before, new(1), settings)!);
        ClusterImage read = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));

        Assert.Null(StaticSettingsReported.IfChanged(read, new(1), settings));
        Assert.NotEqual(ImageHash.Of(before with { Index = read.Index }), ImageHash.Of(read));
        Assert.Empty(read.Then(new BrokerUnregistered(new(1))).StaticSettings);
        Assert.Empty((read with { Brokers = read.Brokers.Clear() }).StaticSettings);
    }

    [Fact]
    public void The_remote_storage_claim_is_in_a_snapshot_and_has_one_successor()
    {
        var claim = new RemoteStorageClaimed(1, 7, 99, 98, [new(Guid.NewGuid())]);
        ClusterImage image = Cluster.OfSize(1).Then(claim);
        ClusterImage read = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));
        Assert.Equal(RecordCodec.Encode([claim]), RecordCodec.Encode([read.RemoteStorageClaim!]));
        Assert.Throws<MetadataRecordException>(() => read.Then(claim with { Token = 100 }));
    }

    [Fact]
    public void A_queue_deletion_is_in_a_snapshot_with_its_index()
    {
        QueueDeletion deletion = new(Cluster.Topic(1), new(1), new(Guid.NewGuid()));
        ClusterImage image = Cluster.OfSize(1).Then(new QueueDeletionChanged("jobs", deletion));
        ClusterImage read = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));
        Assert.Equal(deletion with { Index = image.Index }, read.QueueDeletions["jobs"]);
    }

    [Fact]
    public void A_topic_restore_is_in_a_snapshot_until_its_topic_is_deleted()
    {
        (TopicId topic, TopicRestore restore) = (Cluster.Topic(1), new(7, Cluster.Topic(2), WithGroups: true));
        ClusterImage image = Cluster.OfSize(1)
            .Then(new TopicCreated(topic, "t", [Cluster.Ids(1)], ImmutableSortedDictionary<string, string>.Empty))
            .Then(new TopicRestoreChanged(topic, restore));
        ClusterImage read = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));
        Assert.Equal(restore, read.TopicRestores[topic]);
        Assert.Empty(read.Then(new TopicDeleted(topic)).TopicRestores);
    }

    [Fact]
    public void A_topic_copy_is_in_a_snapshot_until_its_topic_is_deleted()
    {
        (TopicId topic, TopicCopyState copy) = (Cluster.Topic(1), new("kafka", Cluster.Topic(2), 7, true));
        ClusterImage image = Cluster.OfSize(1)
            .Then(new TopicCreated(topic, "t", [Cluster.Ids(1)], ImmutableSortedDictionary<string, string>.Empty))
            .Then(new TopicCopyChanged(topic, copy))
            .Then(new TopicOriginChanged(topic, new(1007, new(8, 9, -1))));
        ClusterImage read = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));
        Assert.Equal(copy, read.RunningCopyOf(topic));
        Assert.Equal(image.TopicOrigins[topic], read.Then(new TopicCopyChanged(topic, null)).TopicOrigins[topic]);
        Assert.Empty(read.Then(new TopicDeleted(topic)).TopicCopies);
        Assert.Empty(read.Then(new TopicDeleted(topic)).TopicOrigins);
    }

    [Fact]
    public void What_is_set_on_brokers_is_in_a_snapshot()
    {
        ImmutableSortedDictionary<string, string> configs =
            ImmutableSortedDictionary<string, string>.Empty.Add("log.retention.ms", "7");
        ClusterImage image = Cluster.OfSize(2)
            .Then(new BrokerConfigsChanged(BrokerId.None, configs))
            .Then(new BrokerConfigsChanged(new BrokerId(2), configs.Add("message.max.bytes", "8")));
        ClusterImage read = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));
        Assert.Equal([BrokerId.None, new BrokerId(2)], read.BrokerConfigs.Keys);
        Assert.Equal("7", read.ConfigsOf(BrokerId.None)["log.retention.ms"]);
        Assert.Equal("8", read.ConfigsOf(new BrokerId(2))["message.max.bytes"]);
    }

    // Of the image eight members, of a broker three, of a partition five.
    private static byte[] AsFirstLevelWrote(byte[] bytes)
    {
        object?[] snapshot = MessagePackSerializer.Deserialize<object?[]>(bytes);
        Assert.Equal(34, snapshot.Length);
        snapshot = snapshot[..8];
        object?[] brokers = (object?[])snapshot[4]!;
        for (int i = 0; i < brokers.Length; i++)
        {
            object?[] members = (object?[])brokers[i]!;
            Assert.Equal(4, members.Length);
            brokers[i] = members[..3];
        }

        foreach (object? topic in (object?[])snapshot[5]!)
        {
            object?[] partitions = (object?[])((object?[])topic!)[2]!;
            for (int i = 0; i < partitions.Length; i++)
            {
                object?[] members = (object?[])partitions[i]!;
                Assert.Equal(9, members.Length);
                partitions[i] = members[..5];
            }
        }

        return MessagePackSerializer.Serialize(snapshot);
    }
}
