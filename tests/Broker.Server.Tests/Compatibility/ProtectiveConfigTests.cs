using System.Diagnostics;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Tests.Network;
using Broker.Server.Tests.Node;
using Xunit;
using static Broker.Server.Tests.Compatibility.ConfigRequests;

namespace Broker.Server.Tests.Compatibility;

/// <summary>Kafka's dynamic broker configs that protect a broker, on running brokers.</summary>
public sealed class ProtectiveConfigTests
{
    private const string Cordon = "cordoned.log.dirs";
    private const string PerAddress = "max.connections.per.ip";
    private const string Overrides = "max.connections.per.ip.overrides";

    [Fact]
    public async Task A_cordoned_broker_gets_only_the_replicas_that_are_assigned_to_it()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(3);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        await client.AlterAsync(OfBroker, "1", $"{Cordon}={(await DescribeDirectoryAsync()).LogDir}");
        Assert.True((await DescribeDirectoryAsync()).IsCordoned);
        await cluster.CreateTopicAsync("t", 3, 2, 1);
        await client.AskAsync(new CreatePartitionsRequest { Topics = { new() { Name = "t", Count = 6 } } }, 3);
        Assert.Equal((6, 0), CountPartitions("t"));

        CreateTopicsRequest request = new() { TimeoutMs = 30_000 };
        request.Topics.Add(new() { Name = "wide", NumPartitions = 1, ReplicationFactor = 3 });
        request.Topics.Add(new() { Name = "assigned", NumPartitions = -1, ReplicationFactor = -1 });
        request.Topics[1].Assignments.Add(new() { BrokerIds = { new(1) } });
        CreateTopicsResponse response = await client.AskAsync(request, 7);
        Assert.Equal([ErrorCode.InvalidReplicationFactor, ErrorCode.None], response.Topics.Select(t => t.ErrorCode));
        Assert.EndsWith($"of which 1 are cordoned by {Cordon}.", response.Topics[0].ErrorMessage);

        await client.AlterAsync(OfBroker, "1", $"{Cordon}=");
        await cluster.CreateTopicAsync("later", 3, 2, 1);
        Assert.Equal((3, 2), CountPartitions("later"));

        async Task<DescribeLogDirsResponse.DescribeLogDirsResult> DescribeDirectoryAsync() =>
            (await client.AskAsync(new DescribeLogDirsRequest(), 5)).Results[0];

        (int All, int OnFirst) CountPartitions(string topic) => (
            cluster.Topic(topic)!.Partitions.Count,
            cluster.Topic(topic)!.Partitions.Count(each => each.Replicas.Contains(new(1))));
    }

    [Theory]
    [InlineData("max.connections=1")]
    [InlineData("listener.name.client.max.connections=1")]
    [InlineData($"{PerAddress}=1")]
    [InlineData($"{Overrides}=127.0.0.1:1")]
    [InlineData($"{PerAddress}=0", $"{Overrides}=192.0.2.1:5")]
    public async Task A_connection_limit_refuses_new_clients_until_it_is_deleted(params string[] limits)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        await client.AlterAsync(OfBroker, "", limits);
        using TestClient refused = await TestClient.ConnectAsync(cluster.Nodes[0].Address);
        await NodeCluster.UntilAsync(() => cluster.Log.Contains(1005), "the connection is refused");
        Assert.True(await refused.IsClosedAsync());

        await client.AlterAsync(OfBroker, "", [.. limits.Select(limit => limit.Split('=')[0])]);
        await ConnectAsync(cluster);
    }

    [Fact]
    public async Task An_override_admits_its_address_and_must_stay_while_no_other_is_admitted()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        Assert.Equal(ErrorCode.InvalidRequest, await client.TryAlterAsync(OfBroker, "", $"{PerAddress}=0"));
        await client.AlterAsync(OfBroker, "", $"{Overrides}=app.example:3,127.0.0.1:9");
        await client.AlterAsync(OfBroker, "", $"{PerAddress}=0");

        await ConnectAsync(cluster);
        Assert.Contains(cluster.Log.Warnings, line => line.Contains("has no effect for app.example"));
        Assert.Equal(ErrorCode.InvalidRequest, await client.TryAlterAsync(OfBroker, "", Overrides));
    }

    [Fact]
    public async Task Values_that_together_admit_no_address_lock_no_client_out()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        await client.AlterAsync(OfBroker, "", $"{Overrides}=192.0.2.1:5");
        await client.AlterAsync(OfBroker, "1", $"{PerAddress}=0");
        await client.AlterAsync(OfBroker, "", Overrides);
        await ConnectAsync(cluster);
    }

    [Theory]
    [InlineData("max.connection.creation.rate=2")]
    [InlineData("listener.name.client.max.connection.creation.rate=2")]
    public async Task A_creation_rate_delays_the_connections_after_the_burst(string limit)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        await client.AlterAsync(OfBroker, "1", limit);
        long start = Stopwatch.GetTimestamp();
        for (int i = 0; i < 5; i++)
            await ConnectAsync(cluster);
        Assert.InRange(Stopwatch.GetElapsedTime(start).TotalSeconds, 1.4, double.MaxValue);
    }

    [Theory]
    [InlineData("", $"{Cordon}=*")]
    [InlineData("1", $"{Cordon}=/another/directory")]
    [InlineData("1", $"{Cordon}=*,/another/directory")]
    [InlineData("1", "max.connections=0")]
    public async Task A_value_that_cannot_take_effect_is_refused(string broker, string config)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        Assert.NotEqual(ErrorCode.None, await client.TryAlterAsync(OfBroker, broker, config));
        await client.AlterAsync(OfBroker, broker, config.Split('=')[0]);
    }

    [Fact]
    public async Task A_config_without_effect_is_logged_when_it_is_set()
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        await client.AlterAsync(OfBroker, "", "num.io.threads=16", "max.connections=100", "background.threads");
        Assert.Contains("num.io.threads", Assert.Single(cluster.Log.Warnings, line => line.Contains("no effect")));
    }

    [Theory]
    [InlineData(ReplicationThrottles.LeaderRate)]
    [InlineData(ReplicationThrottles.FollowerRate)]
    [InlineData("replica.alter.log.dirs.io.max.bytes.per.second")]
    public async Task A_throttle_is_described_only_while_it_is_set(string key)
    {
        await using NodeCluster cluster = await NodeCluster.StartAsync(1);
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        await client.AlterAsync(OfBroker, "1", $"{key}=5");
        Assert.Equal(("5", 2), (await client.DescribeAsync(OfBroker, "1"))[key]);
        await client.AlterAsync(OfBroker, "1", key);
        Assert.DoesNotContain(key, (await client.DescribeAsync(OfBroker, "1")).Keys);
    }

    private static async Task ConnectAsync(NodeCluster cluster)
    {
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster.Nodes[0].Address);
        Assert.Equal(ErrorCode.None, (await client.AskAsync(new ApiVersionsRequest(), 0)).ErrorCode);
    }
}
