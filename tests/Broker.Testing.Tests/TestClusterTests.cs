using System.Net.Sockets;
using System.Text;
using Broker.Client;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Xunit;

namespace Broker.Testing.Tests;

public sealed class TestClusterTests
{
    private const string Topic = "orders";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public async Task A_cluster_keeps_records_when_all_brokers_are_killed_and_cleans_up(int brokers)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(brokers, Token);
        await cluster.CreateTopicAsync(Topic, token: Token);
        await WriteAsync(cluster, "a");

        await Task.WhenAll(cluster.Brokers.Select(broker => broker.KillAsync()));
        foreach (TestBroker broker in cluster.Brokers)
            await broker.RestartAsync(Token);
        Assert.Equal(["a"], await ReadAsync(cluster, 1));

        await cluster.DisposeAsync();
        Assert.False(Directory.Exists(cluster[1].Options.DataDirectory));
        Assert.Throws<ObjectDisposedException>(cluster[1].Start);
    }

    [Fact]
    public async Task Killed_and_isolated_leaders_are_replaced()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(token: Token);
        await cluster.CreateTopicAsync(Topic, token: Token);
        await WriteAsync(cluster, "a");

        TestBroker killed = await cluster.KillLeaderAsync(Topic, token: Token);
        await Assert.ThrowsAsync<SocketException>(() => DialAsync(killed));
        Assert.Null(await killed.Exited);
        await WriteAsync(cluster, "b");
        await cluster.HealAsync(Token);

        TestBroker isolated = await cluster.WaitForLeaderAsync(Topic, token: Token);
        await isolated.IsolateAsync();
        Assert.NotSame(isolated, await cluster.WaitForLeaderAsync(Topic, token: Token));
        await DialAsync(isolated);
        await WriteAsync(cluster, "c");
        await cluster.HealAsync(Token);

        TestBroker controller = await cluster.WaitForMetadataLeaderAsync(Token);
        await controller.IsolateAsync();
        Assert.NotSame(controller, await cluster.WaitForMetadataLeaderAsync(Token));
        await cluster.HealAsync(Token);
        Assert.Equal(["a", "b", "c"], await ReadAsync(cluster, 3));
    }

    [Fact]
    public async Task Invalid_input_names_its_cause()
    {
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => TestCluster.StartAsync(6, Token));
        var unknown = await Assert.ThrowsAsync<ConfigurationException>(() => TestCluster.StartAsync(
            new TestClusterOptions { Settings = { ["no.such.key"] = "1" } }, Token));
        Assert.Contains("no.such.key", unknown.Message);

        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.KillLeaderAsync("missing", token: Token));
        await Assert.ThrowsAsync<ListenerException>(() => TestCluster.StartAsync(
            new TestClusterOptions { FirstPort = cluster[1].Address.Port }, Token));
    }

    private static async Task DialAsync(TestBroker broker)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(broker.Address.Host, broker.Address.Port, Token);
    }

    private static async Task WriteAsync(TestCluster cluster, string value)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        await producer.SendAsync(new ProducerRecord { Topic = Topic, Value = Encoding.UTF8.GetBytes(value) }, Token);
    }

    private static async Task<List<string>> ReadAsync(TestCluster cluster, int count)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Consumer consumer = client.CreateConsumer();
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [new(Topic, 0)] = StartPosition.Earliest }, Token);
        return await consumer.ReadAsync(Token).Take(count)
            .Select(record => Encoding.UTF8.GetString(record.Value!)).ToListAsync(Token);
    }
}
