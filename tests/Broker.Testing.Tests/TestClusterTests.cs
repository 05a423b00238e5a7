using System.Net.Sockets;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests;

public sealed class TestClusterTests
{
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
        Assert.Equal(["a"], await ReadAsync(cluster));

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
        Assert.Equal(["a", "b", "c"], await ReadAsync(cluster));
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
}
