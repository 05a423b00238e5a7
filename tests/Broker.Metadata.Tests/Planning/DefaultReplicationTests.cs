using System.Buffers;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class DefaultReplicationTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(5, 3)]
    public void The_built_in_factor_is_three_or_the_number_of_voters(int voters, int factor) =>
        Assert.Equal(factor, DefaultReplication.BuiltIn(voters));

    [Fact]
    public void Unregistered_voters_get_only_a_minority_of_the_default_replicas()
    {
        TopicDefaults defaults = TopicDefaults.Default with { ExpectedBrokers = Cluster.Ids(1, 2, 3) };
        ClusterImage two = Cluster.OfSize(2);
        Assert.Equal(
            Cluster.Ids(1, 2, 3),
            two.Then(Cluster.Create(two, Cluster.Wish("t"), defaults)).Topics["t"].Partitions[0].Replicas);
        Assert.NotNull(Cluster.Create(two, Cluster.Wish("t", 1, 3), defaults).Refusal);
        Assert.NotNull(Cluster.Create(Cluster.OfSize(1), Cluster.Wish("t"), defaults).Refusal);
        Assert.True(DefaultReplication.AwaitsRegistrations(Cluster.OfSize(1), defaults));
        Assert.False(DefaultReplication.AwaitsRegistrations(two, defaults));
    }

    [Fact]
    public void The_origin_of_a_single_replica_is_stored_and_hashed_until_its_topic_is_deleted()
    {
        ClusterImage empty = Cluster.OfSize(3);
        Plan plan = Cluster.Create(empty, Cluster.Wish("t"), new TopicDefaults(1, 1, 10));
        ClusterImage image = Reload(empty.Then(DefaultReplication.RecordOrigin(Cluster.Wish("t"), plan)));
        Assert.True(image.SingleReplicaByDefault[Cluster.Topic(1)]);
        Assert.NotEqual(ImageHash.Of(empty.Then(plan)), ImageHash.Of(image));
        Assert.Empty(image.Then(new TopicDeleted(Cluster.Topic(1))).SingleReplicaByDefault);
    }

    private static ClusterImage Reload(ClusterImage image) =>
        ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));
}
