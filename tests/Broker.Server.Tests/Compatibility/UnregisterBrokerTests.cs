using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Compatibility;

public sealed class UnregisterBrokerTests
{
    private static readonly BrokerId Third = new(3);

    [Fact]
    public async Task A_decommissioned_broker_is_forgotten_and_can_register_again()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(3);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        await cluster.CreateTopicAsync("orders", partitions: 1, replicas: 3, minInSync: 1);
        Assert.Contains("metadata voter", (await UnregisterAsync()).ErrorMessage);
        await WireCluster.UntilAsync(
            () => client.AskAsync(new RemoveRaftVoterRequest { VoterId = Third }, 0),
            removed => removed.ErrorCode is ErrorCode.None or ErrorCode.VoterNotFound);
        await WireCluster.UntilAsync(
            UnregisterAsync, result => result.ErrorMessage!.Contains("1 replica", StringComparison.Ordinal));
        await client.AskAsync(new DeleteTopicsRequest { TopicNames = { "orders" } }, 5);
        Assert.Contains("is running", (await UnregisterAsync()).ErrorMessage);

        await cluster.Nodes[2].StopAsync();
        await WireCluster.UntilAsync(UnregisterAsync, result => result.ErrorCode == ErrorCode.None);

        Assert.Equal(2, await CountAsync());
        Assert.Equal(ErrorCode.BrokerIdNotRegistered, (await UnregisterAsync()).ErrorCode);
        cluster.Nodes[2].Start();
        await WireCluster.UntilAsync(CountAsync, count => count == 3);

        Task<UnregisterBrokerResponse> UnregisterAsync() =>
            client.AskAsync(new UnregisterBrokerRequest { BrokerId = Third }, 0);

        async Task<int> CountAsync() =>
            (await client.AskAsync(new DescribeClusterRequest { IncludeFencedBrokers = true }, 2)).Brokers.Count;
    }
}
