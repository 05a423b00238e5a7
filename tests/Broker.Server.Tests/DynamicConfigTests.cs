using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests;

/// <summary>Settings that are changed while whole brokers run, on sockets and files.</summary>
[Trait("Tier", "Default")]
public sealed class DynamicConfigTests
{
    private const sbyte BrokerResource = 4;
    private const sbyte Set = 0;
    private const sbyte Delete = 1;
    private const string MessageBytes = "message.max.bytes";

    [Fact]
    public async Task A_change_is_in_force_on_all_brokers_without_a_restart_and_after_one()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(brokers: 3);
        await cluster.CreateTopicAsync("orders", partitions: 1, replicas: 3, minInSync: 2);
        await AlterAsync(cluster, "", (MessageBytes, "2000"), ("auto.create.topics.enable", "true"));
        await AlterAsync(cluster, "3", (MessageBytes, "3000"));
        await UntilAsync(cluster, 2000, 2000, 3000);
        Assert.Equal(ErrorCode.MessageTooLarge, await ProduceAsync(cluster, new string('x', 4000)));
        Assert.Equal(ErrorCode.None, await ProduceAsync(cluster, new string('x', 1000)));
        Assert.Equal(ErrorCode.None, await AskForAsync(cluster, "made-by-asking"));

        foreach (NodeUnderTest node in cluster.Nodes)
            await node.KillAsync();
        foreach (NodeUnderTest node in cluster.Nodes)
            node.Start();
        await UntilAsync(cluster, 2000, 2000, 3000);
        Assert.Equal(ErrorCode.MessageTooLarge, await ProduceAsync(cluster, new string('x', 4000)));

        await AlterAsync(cluster, "", (MessageBytes, null));
        await AlterAsync(cluster, "3", (MessageBytes, null));
        await UntilAsync(cluster, 1_048_588, 1_048_588, 1_048_588);
        Assert.Equal(ErrorCode.None, await ProduceAsync(cluster, new string('x', 4000)));
    }

    private static Task UntilAsync(NodeCluster cluster, params int[] limits) => NodeCluster.UntilAsync(
        () => cluster.Topic("orders") is { } topic && cluster.Nodes.Zip(limits).All(pair =>
            pair.First.Current?.SettingsOf(new PartitionId(topic.Id, 0))?.MaxMessageBytes == pair.Second),
        $"replicas go by {string.Join(", ", limits)}");

    private static async Task AlterAsync(
        NodeCluster cluster, string broker, params (string Name, string? Value)[] configs)
    {
        var request = new IncrementalAlterConfigsRequest();
        IncrementalAlterConfigsRequest.AlterConfigsResource resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = (BrokerResource, broker);
        foreach ((string name, string? value) in configs)
        {
            IncrementalAlterConfigsRequest.AlterableConfig config = resource.Configs.Add();
            (config.Name, config.ConfigOperation, config.Value) = (name, value is null ? Delete : Set, value);
        }

        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[1].Address);
        IncrementalAlterConfigsResponse response = await client.AskAsync(request, 1);
        Assert.Equal((ErrorCode.None, null), (response.Responses[0].ErrorCode, response.Responses[0].ErrorMessage));
    }

    // After a restart the lead goes back to the first replica in the midst of it.
    private static Task<ErrorCode> ProduceAsync(NodeCluster cluster, string value) =>
        NodeCluster.AskUntilLedAsync(async () =>
    {
        // After a restart there may be no leader yet but the one that was.
        using var writer = new TopicClient(cluster, "orders");
        await writer.ProduceAsync("small", 1);
        NodeUnderTest leader = await cluster.UntilLedAsync("orders");
        using KafkaClient client = await KafkaClient.ConnectAsync(leader.Address);
        ProduceResponse response = await client.AskAsync(
            TopicClient.RequestFor("orders", value, -1, ProducerId.None, -1, -1), TopicClient.ProduceVersion);
        return TopicClient.AnswerIn(response).ErrorCode;
    });

    private static Task<ErrorCode> AskForAsync(NodeCluster cluster, string topic) =>
        NodeCluster.AskUntilLedAsync(async () =>
    {
        var request = new MetadataRequest { AllowAutoTopicCreation = true, Topics = new() };
        request.Topics.Add().Name = topic;
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[2].Address);
        MetadataResponse response = await client.AskAsync(request, 8);
        return response.Topics[0].ErrorCode;
    });
}
