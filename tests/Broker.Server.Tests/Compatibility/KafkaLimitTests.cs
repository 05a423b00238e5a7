using Broker.Comparison;
using Broker.Comparison.Steps;
using Broker.Comparison.Wire;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Node;
using Xunit;
using static Broker.Server.Tests.Compatibility.ConfigRequests;

namespace Broker.Server.Tests.Compatibility;

/// <summary>The broker accepts the keys, values and sizes of Kafka's lists, unless a difference is listed.</summary>
public sealed class KafkaLimitTests
{
    [Fact]
    public async Task Every_config_and_quota_of_Kafka_is_accepted()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        await cluster.CreateTopicAsync("t", 2, 1, 1);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        List<string> refused = [];
        foreach ((sbyte type, string key, string value) in KafkaLists.Configs)
        {
            var request = Limits.Validation(type, type == OfBroker ? "1" : "t", key, value);
            var result = (await client.AskAsync(request, 1)).Responses[0];
            Exchange exchange = new("KafkaConfig -", new MessageText("cmp-").OfRequest(request), $"{result.ErrorCode}");
            if (Differences.Explain($"{ErrorCode.None}", exchange) is null)
                refused.Add($"{key}={value}: {result.ErrorMessage}");
        }

        foreach ((string entity, string key, double value) in KafkaLists.Quotas)
        {
            var result = (await client.AskAsync(Limits.Validation(entity, key, value), 1)).Entries[0];
            if (result.ErrorCode != ErrorCode.None)
                refused.Add($"{entity} {key}={value}: {result.ErrorMessage}");
        }

        Assert.True(refused is [], string.Join('\n', refused));
    }

    [Theory]
    [InlineData(250, ErrorCode.None)]
    [InlineData(400, ErrorCode.InvalidRegularExpression)]
    public async Task A_consumer_can_subscribe_to_many_patterns(int patterns, ErrorCode expected)
    {
        const string Prefix = "company.orders.";
        await using NodeCluster cluster = await NodeCluster.StartAsync(1, "--offsets.topic.num.partitions=1");
        await cluster.CreateTopicAsync($"{Prefix}a", 2, 1, 1);
        await cluster.CreateTopicAsync($"{Prefix}b", 1, 1, 1);
        Cluster broker = await Cluster.ConnectAsync(cluster.Nodes[0].Address);
        using Session session = new(broker, broker.Versions, null);
        ConsumerGroupHeartbeatRequest join = new()
        {
            GroupId = "g",
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicRegex = Patterns.Join(Prefix, patterns),
            TopicPartitions = [],
        };

        ConsumerGroupHeartbeatResponse response = await session.QueryAsync(join, new Coordinator("g", 0));

        Assert.Equal(expected, response.ErrorCode);
        Assert.Equal(
            expected == ErrorCode.None ? [cluster.Topic($"{Prefix}a")!.Id] : [],
            response.Assignment?.TopicPartitions.Select(topic => topic.TopicId) ?? []);
    }
}
