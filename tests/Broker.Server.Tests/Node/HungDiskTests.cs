using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Health;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Node;

/// <summary>What the simulation leaves out: DotNext, blocked threads and hung reads.</summary>
public sealed class HungDiskTests
{
    private const string Topic = "orders";

    private const string StallTimeout = "--disk.stall.timeout.ms=1000";

    [Fact]
    [Trait("Tier", "Default")]
    public Task A_hung_metadata_leader_is_replaced_stays_current_and_votes_again() =>
        HangVoterAsync(isLeader: true, DiskOperationKind.Flush, "/metadata");

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(true, DiskOperationKind.Write, "")]
    [InlineData(true, DiskOperationKind.Access, "")]
    [InlineData(false, DiskOperationKind.Flush, "")]
    [InlineData(false, DiskOperationKind.Write, "/metadata")]
    internal Task Any_hang_of_any_voter_is_survived(bool isLeader, DiskOperationKind kind, string path) =>
        HangVoterAsync(isLeader, kind, path);

    [Fact]
    [Trait("Tier", "Default")]
    public async Task A_consumer_whose_read_hangs_continues_on_the_new_leader()
    {
        await using NodeCluster cluster = await NodeCluster.StartWithoutTailCacheAsync(3, StallTimeout);
        await cluster.CreateTopicAsync(Topic, 1, 3, 2);
        using var client = new TopicClient(cluster, Topic);
        await client.BecomeIdempotentAsync();
        await client.ProduceAsync("record", 20, acks: 1);
        await client.ProduceAsync("last", 1);
        NodeUnderTest leader = await cluster.UntilLedAsync(Topic);

        using IDisposable hang = leader.Files.Hang(DiskOperationKind.Read, "/topics/");

        Assert.Equal(21, (await client.ReadAllAsync()).Count);
        Assert.NotEqual(leader, await cluster.UntilLedAsync(Topic));
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task An_only_broker_keeps_leading_and_its_shutdown_does_not_wait_for_the_disk()
    {
        await using NodeCluster cluster = await NodeCluster.StartWithoutTailCacheAsync(1, StallTimeout);
        await cluster.CreateTopicAsync(Topic, 1, 1, 1);
        using var client = new TopicClient(cluster, Topic);
        await client.BecomeIdempotentAsync();
        await client.ProduceAsync("record", 3);
        NodeUnderTest node = cluster.Nodes[0];

        using IDisposable hang = node.Files.Hang(DiskOperationKind.Flush, "");
        await UntilAsync(node, DiskState.Hung);

        Assert.Equal(3, (await client.ReadAllAsync()).Count);
        Assert.Equal(node.Id, node.Current!.MetadataLeader);
        await node.StopAsync();
        Assert.Contains("disk is hung", Assert.IsType<StorageException>(node.Failure).Message);
    }

    private static async Task HangVoterAsync(bool isLeader, DiskOperationKind kind, string path)
    {
        await using NodeCluster cluster = await NodeCluster.StartWithoutTailCacheAsync(3, StallTimeout);
        NodeUnderTest? found = null;
        await NodeCluster.UntilAsync(
            () => (found = cluster.Nodes.LastOrDefault(node => node.Current!.MetadataLeader == node.Id == isLeader))
                is not null,
            "the metadata has a leader");
        NodeUnderTest sick = found!;
        using var client = new TopicClient(cluster, Topic);

        using (sick.Files.Hang(kind, path))
        {
            await CreateTopicAsync(sick, Topic, 3);
            await UntilAsync(sick, DiskState.Hung);
            await NodeCluster.UntilAsync(() => KnowsOtherLeaders(sick.Current!), "the hung broker knows the leaders");
            await client.BecomeIdempotentAsync();
            await client.ProduceAsync("during", 3);
        }

        await UntilAsync(sick, DiskState.Healthy);
        await cluster.Nodes.Last(node => node != sick).KillAsync();
        await CreateTopicAsync(sick, "later", 2);
        await client.ProduceAsync("after", 3);
        Assert.Equal(6, (await client.ReadAllAsync()).Count);
    }

    // A request can time out while the metadata leader changes.
    private static async Task CreateTopicAsync(NodeUnderTest node, string name, short size)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 1000 };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, size, size);
        using KafkaClient client = await KafkaClient.ConnectAsync(node.Address);
        ErrorCode error = ErrorCode.RequestTimedOut;
        for (int left = 60; left > 0 && error == ErrorCode.RequestTimedOut; left--)
            error = Assert.Single((await client.AskAsync(request, 7)).Topics).ErrorCode;
        Assert.True(error is ErrorCode.None or ErrorCode.TopicAlreadyExists, $"{name}: {error}");
    }

    private static bool KnowsOtherLeaders(BrokerNode node) =>
        node.Cluster!.Image.FindTopic(Topic) is { } topic
        && Enumerable.Range(0, topic.Partitions.Count).Select(index => node.Cluster.LeaderOf(topic, index).Leader)
            .Append(node.MetadataLeader).All(leader => leader != BrokerId.None && leader != node.Options.Id);

    private static Task UntilAsync(NodeUnderTest node, DiskState state) =>
        NodeCluster.UntilAsync(() => node.Current!.Disk.State == state, $"the disk is {state}");
}
