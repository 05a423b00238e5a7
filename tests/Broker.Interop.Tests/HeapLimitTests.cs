using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Broker.Model;
using Xunit;
using static Broker.Interop.Tests.Cluster.SmallHeaps;

namespace Broker.Interop.Tests;

/// <summary>Brokers under a real heap limit.</summary>
[Trait("Tier", "Full")]
public sealed class HeapLimitTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Brokers_with_full_budgets_take_over_and_restart_in_the_same_heap()
    {
        await using ProcessCluster cluster = await CreateAsync();
        await StartAsync(cluster);
        await cluster.RunAsync("topic", "create", StateFlood.Topic, "-p", $"{Partitions}", "-r", "3");
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(cluster.Bootstrap), Token);
        TopicId topic = (await client.Admin.DescribeTopicAsync(StateFlood.Topic, Token)).Id;

        StateFlood flood = FloodOf(cluster.Brokers, topic);
        await flood.CreateCoordinatorsAsync();
        await UseAsync(flood, 0);
        Assert.NotEqual(0, await flood.FillAsync(5, StateKind.SharePartitions));
        Assert.NotEqual(0, await flood.FillAsync(100, Members));
        foreach (StateKind kind in Stored)
            Assert.NotEqual(0, await flood.FillAsync(100, kind));
        await UseAsync(flood, 1);

        await cluster.Broker(1).KillAsync();
        await UseAsync(FloodOf(cluster.Brokers.Skip(1), topic), 2);
        foreach (BrokerProcess broker in cluster.Brokers)
            await broker.KillAsync();
        await StartAsync(cluster);
        await UseAsync(flood, 3);

        Assert.Contains("budget_nearly_used", await cluster.RunAsync("cluster", "health", "--watch"));
        Assert.All(cluster.Brokers, broker => Assert.DoesNotMatch("(?i)out ?of ?memory", broker.Printed));
    }
}
