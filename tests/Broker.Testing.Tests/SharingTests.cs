using Broker.Client;
using Broker.Protocol.Admin.Exchanges;
using RabbitMQ.Client;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests;

[Trait("Tier", "Default")]
public sealed class SharingTests
{
    [Fact]
    public async Task A_scope_deletes_what_it_has_and_nothing_of_another()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Amqp = true }, Token);
        await using TestScope kept = await cluster.CreateScopeAsync(Token);
        await UseAsync(cluster, kept.Prefix, kept.AmqpUrl());
        string[] before = await ListAsync(cluster);

        await using (TestScope scope = await cluster.CreateScopeAsync(Token))
        {
            await UseAsync(cluster, scope.Prefix, scope.AmqpUrl(2));
            Assert.Equal(["first"], await ReadAsync(cluster, scope.Name(Topic)));
            Assert.Equal(2 * before.Length, (await ListAsync(cluster)).Length);
        }

        await ExpectAsync(cluster, before);
    }

    [Fact]
    public async Task After_a_reset_the_same_names_start_empty()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Amqp = true }, Token);
        await cluster.CreateScopeAsync(Token);
        for (int test = 0; test < 2; test++)
        {
            await UseAsync(cluster, "", cluster[1].AmqpUrl);
            Assert.Equal(["first"], await ReadAsync(cluster));
            await cluster.KillLeaderAsync(Topic, token: Token);

            await cluster.ResetAsync(Token);

            Assert.Empty(await ListAsync(cluster));
            Assert.All(cluster.Brokers, broker => Assert.Empty(broker.Node.Cluster!.Image.GroupConfigs));
        }
    }

    [Fact]
    public async Task A_reset_names_the_group_that_still_has_members()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = 1, Timeout = TimeSpan.FromSeconds(15) }, Token);
        await cluster.CreateTopicAsync(Topic, token: Token);
        await WriteAsync(cluster, "first");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "billing" });
        consumer.Subscribe(Topic);
        await consumer.ReadAsync(Token).FirstAsync(Token);

        TimeoutException error = await Assert.ThrowsAsync<TimeoutException>(() => cluster.ResetAsync(Token));
        Assert.Contains("billing", error.Message);
    }

    private static async Task ExpectAsync(TestCluster cluster, string[] expected)
    {
        string[] actual = await ListAsync(cluster);
        for (int attempt = 0; attempt < 200 && !actual.SequenceEqual(expected); attempt++)
        {
            await Task.Delay(50, Token);
            actual = await ListAsync(cluster);
        }

        Assert.Equal(expected, actual);
    }

    private static async Task UseAsync(TestCluster cluster, string prefix, Uri amqp)
    {
        await cluster.CreateTopicAsync(prefix + Topic, token: Token);
        await WriteAsync(cluster, "first", prefix + Topic);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Queues.CreateAsync(prefix + "jobs", token: Token);
        await WriteAsync(cluster, "unfinished", prefix + "jobs");
        await client.Queues.ApplySafeDefaultsAsync(prefix + "readers", Token);
        await using (var consumer = client.CreateConsumer<string, string>(new() { GroupId = prefix + "billing" }))
        {
            consumer.Subscribe(prefix + Topic);
            Assert.Equal(0, (await consumer.ReadAsync(Token).FirstAsync(Token)).Offset.Value);
            await consumer.CommitAsync(Token);
        }

        await using IConnection connection = await new ConnectionFactory { Uri = amqp }.CreateConnectionAsync(Token);
        IChannel channel = await connection.CreateChannelAsync(new(true, true), Token);
        await channel.ExchangeDeclareAsync("events", "fanout", cancellationToken: Token);
        var queue = await channel.QueueDeclareAsync("audit:all", true, false, false, cancellationToken: Token);
        Assert.Equal(0u, queue.MessageCount);
        await channel.QueueBindAsync("audit:all", "events", "", cancellationToken: Token);
        await channel.BasicPublishAsync("events", "", "unread"u8.ToArray(), Token);
    }

    private static async Task<string[]> ListAsync(TestCluster cluster)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        TopologyDefinitions all = await client.Exchanges.ListAsync(token: Token);
        string[] names =
        [
            .. (await client.Admin.ListTopicsAsync(Token)).Where(each => !each.IsInternal).Select(each => each.Name),
            .. (await client.Groups.ListAsync(Token)).Groups.Select(each => $"group {each.Id}"),
            .. all.VirtualHosts.Where(each => each.Name != "/").Select(each => $"vhost {each.Name}"),
            .. all.Exchanges.Where(each => !each.IsBuiltIn).Select(each => $"exchange {each.VirtualHost} {each.Name}"),
            .. all.Queues.Select(each => $"queue {each.VirtualHost} {each.Name}"),
        ];
        return [.. names.Order(StringComparer.Ordinal)];
    }
}
