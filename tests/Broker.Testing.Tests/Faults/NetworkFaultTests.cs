using System.Net.Sockets;
using Broker.Client;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests.Faults;

public sealed class NetworkFaultTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_lost_response_duplicates_a_record_only_without_idempotence(bool isSecure)
    {
        await using TestCluster cluster = await StartAsync(1, isSecure);
        await cluster.CreateTopicAsync("payments", token: Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        foreach (bool idempotent in new[] { true, false })
        {
            await using Producer producer = client.CreateProducer(new ProducerOptions { Idempotent = idempotent });
            Task lost = cluster.LoseProduceResponseAsync(Topic, Token);
            await SendAsync(producer, "another topic", "payments");
            Assert.False(lost.IsCompleted);

            await SendAsync(producer, idempotent ? "once" : "twice");
            await lost;
        }

        Assert.Equal(["once", "twice", "twice"], await ReadAsync(cluster));
    }

    [Fact]
    public async Task A_rejected_write_keeps_its_response_and_healing_disarms_the_fault()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        var small = new TopicSettings { Configs = new Dictionary<string, string?> { ["max.message.bytes"] = "1024" } };
        await cluster.CreateTopicAsync(Topic, small, Token);

        Task lost = cluster.LoseProduceResponseAsync(token: Token);
        await Assert.ThrowsAsync<RequestException>(() => WriteAsync(cluster, new string('x', 2048)));
        await cluster.HealAsync(Token);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => lost);
    }

    [Fact]
    public async Task Partitioned_clients_are_not_heard_while_the_broker_keeps_leading()
    {
        await using TestCluster cluster = await StartAsync(3);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        await SendAsync(producer, "a");
        TestBroker leader = await cluster.WaitForLeaderAsync(Topic, token: Token);

        Task sending;
        using (leader.PartitionClients())
        {
            sending = SendAsync(producer, "b");
            await AssertBlockedAsync(sending);
            await RequestVersionsAsync(cluster.Brokers.First(broker => broker != leader));
            Assert.Same(leader, await cluster.WaitForLeaderAsync(Topic, token: Token));
        }

        await sending;
        Assert.Equal(["a", "b"], await ReadAsync(cluster));
    }

    [Fact]
    public async Task Latency_holds_a_response_until_its_time_or_the_end_of_the_fault()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        using IDisposable brief = cluster.DelayClients(TimeSpan.FromMilliseconds(10));

        Task response;
        using (cluster[1].DelayClients(TimeSpan.FromHours(1)))
        {
            response = RequestVersionsAsync(cluster[1]);
            await AssertBlockedAsync(response);
        }

        await response;
        await RequestVersionsAsync(cluster[1]);
        Assert.Throws<ArgumentOutOfRangeException>(() => cluster.DelayClients(Timeout.InfiniteTimeSpan));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_paused_leader_is_silent_and_is_replaced_without_noticing(bool isSecure)
    {
        await using TestCluster cluster = await StartAsync(3, isSecure);
        await WriteAsync(cluster, "a");
        TestBroker leader = await cluster.WaitForLeaderAsync(Topic, token: Token);

        Task response;
        using (leader.Pause())
        {
            Assert.True(leader.IsPaused);
            response = isSecure ? Task.CompletedTask : RequestVersionsAsync(leader);
            await WriteAsync(cluster, "b");
            Assert.NotSame(leader, await cluster.WaitForLeaderAsync(Topic, token: Token));
            Assert.NotSame(leader, await cluster.WaitForMetadataLeaderAsync(Token));
            Assert.Equal(isSecure, response.IsCompleted);
            var view = leader.Node.Cluster!;
            Assert.Equal(leader.Options.Id, view.LeaderOf(view.Image.FindTopic(Topic)!, 0).Leader);
        }

        await response;
        await cluster.HealAsync(Token);
        await cluster.KillLeaderAsync(Topic, token: Token);
        await WriteAsync(cluster, "c");
        Assert.Equal(["a", "b", "c"], await ReadAsync(cluster));
    }

    /// <summary>ApiVersions version 0 on a new plaintext connection, without the SDK and its retries.</summary>
    private static async Task RequestVersionsAsync(TestBroker broker)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(broker.Address.Host, broker.Address.Port, Token);
        byte[] request = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0, 0];
        await socket.GetStream().WriteAsync(request, Token);
        byte[] header = new byte[8];
        await socket.GetStream().ReadExactlyAsync(header, Token);
        Assert.Equal(7, header[^1]);
    }
}
