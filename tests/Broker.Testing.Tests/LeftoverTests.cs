using System.Collections.Concurrent;
using Broker.Client;
using Confluent.Kafka;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests;

public sealed class LeftoverTests
{
    [Fact]
    public async Task A_reset_removes_protections_and_members_that_did_not_leave()
    {
        await using TestCluster cluster = await StartAsync(1);
        await WriteAsync(cluster, "a");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Protections.AddAsync(new(Topic), token: Token);
        ConsumerConfig config = new()
        {
            BootstrapServers = cluster.BootstrapServers,
            GroupId = "g",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            SessionTimeoutMs = 290_000,
        };
        using (IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config).Build())
        {
            consumer.Subscribe(Topic);
            consumer.Consume(Token);
        }

        await cluster.ResetAsync(Token);

        Assert.Empty((await client.Groups.ListAsync(Token)).Groups);
        Assert.DoesNotContain(await client.Admin.ListTopicsAsync(Token), topic => topic.Name == Topic);
    }

    [Fact]
    public async Task A_partition_of_the_clients_holds_back_the_registry()
    {
        await using TestCluster cluster = await StartAsync(1);
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        Uri subjects = new(cluster[1].SchemaRegistryUrl, "subjects");
        await http.GetStringAsync(subjects, Token);

        Task<string> held;
        using (cluster.PartitionClients())
            await AssertBlockedAsync(held = http.GetStringAsync(subjects, Token));

        Assert.Equal("[]", await held);
    }

    [Fact]
    public async Task A_cluster_leaves_no_unobserved_exception_of_DotNext()
    {
        ConcurrentQueue<string> unobserved = [];
        TaskScheduler.UnobservedTaskException += Collect;
        try
        {
            await (await StartAsync(3)).DisposeAsync();
            for (int round = 0; round < 3; round++)
            {
                await Task.Delay(100, Token);
                GC.Collect();
                GC.WaitForPendingFinalizers();
            }
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Collect;
        }

        Assert.DoesNotContain(unobserved, each => each.Contains("RaftNode") || each.Contains("QuorumUnreachable"));

        void Collect(object? sender, UnobservedTaskExceptionEventArgs e) => unobserved.Enqueue($"{e.Exception}");
    }
}
