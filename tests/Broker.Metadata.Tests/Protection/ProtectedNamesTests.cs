using System.Buffers;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class ProtectedNamesTests
{
    [Theory]
    [InlineData("orders.placed", "orders.")]
    [InlineData("orders.app-counts-changelog", "orders.")]
    [InlineData("billing", "billing")]
    [InlineData("billing.old", null)]
    [InlineData("billing.dlq", "billing")]
    [InlineData("orders", null)]
    [InlineData("orders.app-counts-repartition", null)]
    [InlineData("__consumer_offsets", null)]
    [InlineData("temp-queue.1.x", null)]
    public void A_name_is_covered_by_itself_or_a_prefix_also_after_a_snapshot(string topic, string? protection)
    {
        ClusterImage image = ClusterImage.Empty.Apply(
            [
                new ClusterCreated(Cluster.Id, FeatureLevel.Protections), new ProtectionChanged("orders.", true),
                new ProtectionChanged("billing", false), new ProtectionChanged("_", true),
                new ProtectionChanged("temp", true), new ProtectionChanged("b", true),
                new ProtectionChanged("b", true, IsProtected: false),
            ],
            1);

        image = ImageCodec.Decode(new ReadOnlySequence<byte>(ImageCodec.Encode(image)));

        Assert.Equal(protection, ProtectedNames.Covering(image, topic).FirstOrDefault()?.Name);
    }

    [Fact]
    public void Dead_letters_stay_protected_when_a_plain_topic_takes_the_name_of_their_queue()
    {
        ClusterImage image = Cluster.Of("a").Then(new ProtectionChanged("jobs", false))
            .Then(new TopicCreated(Cluster.Topic(1), "jobs", [Cluster.Ids(1)], ClusterImage.Empty.ConfigsOfGroup("")));

        Assert.NotNull(ProtectedNames.Refuse(image, "jobs.dlq", ProtectedNames.Stays));
    }

    [Theory]
    [InlineData("orders.*", "without a wildcard")]
    [InlineData("", "1 to 249")]
    [InlineData("__consumer_offsets", "internal")]
    public void A_protection_that_would_have_no_effect_is_refused(string name, string cause)
    {
        ClusterImage image = ClusterImage.Empty.Apply([new ClusterCreated(Cluster.Id, FeatureLevel.Newest)], 1);
        Assert.Contains(cause, ProtectedNames.Change(image, new(name, IsPrefix: false)).Refusal?.Message);
    }

    [Theory]
    [InlineData("mm2-offset-syncs.west.internal", true)]
    [InlineData("west.checkpoints.internal", true)]
    [InlineData("connect-offsets", true)]
    [InlineData("orders.connect-cluster-status", true)]
    [InlineData("app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic", true)]
    [InlineData("orders.status", false)]
    [InlineData("disconnect-status", false)]
    [InlineData("orders.heartbeats", false)]
    public void The_topics_of_tools_are_known_by_their_names(string topic, bool isGenerated) =>
        Assert.Equal(isGenerated, GeneratedTopics.OwnerOf(topic, mayBeOfStreams: true) is not null);
}
