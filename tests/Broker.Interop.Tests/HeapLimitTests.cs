using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Broker.Interop.Tests.Upgrades;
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

    [Fact]
    public async Task Many_clients_list_everything_at_once_beside_clients_that_do_not_read()
    {
        const int Topics = 3000, Clients = 32;
        await using ProcessCluster cluster = await CreateAsync(settings => settings["http.api.enable"] = true);
        await StartAsync(cluster);
        BrokerProcess target = cluster.Broker(1);
        using var flood = new ListingFlood(target, Topics);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{target.Http}") };
        await flood.CreateTopicsAsync();
        for (int i = 0; i < 4; i++)
            await flood.StallAsync();

        await Task.WhenAll(
            AllAsync(() => flood.DescribeConfigsAsync(repeatsOneTopic: false), Topics * 5000),
            AllAsync(() => flood.DescribeConfigsAsync(repeatsOneTopic: true), Topics * 5000),
            AllAsync(flood.ListTopicsAsync, Topics * 40));

        // The first two routes wait for listings of the other brokers.
        await Task.WhenAll(
            AllAsync(() => GetAsync("/api/v1/groups"), 1),
            AllAsync(() => GetAsync("/api/v1/topics?limit=1000&usage=true"), 100_000),
            AllAsync(() => GetAsync("/metrics"), 10_000));

        flood.Dispose();
        await Deadline.UntilAsync("all memory to be released", TimeSpan.FromMinutes(1), async () =>
            (await BrokerMetrics.ByBudgetAsync(target, Token))["memory_used_bytes listings"] == 0);
        Assert.All(cluster.Brokers, broker => Assert.DoesNotMatch("(?i)out ?of ?memory", broker.Printed));

        async Task<int> GetAsync(string path) => (await http.GetByteArrayAsync(path, Token)).Length;

        static async Task AllAsync(Func<Task<int>> request, int minBytes) => Assert.All(
            await Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => request())),
            bytes => Assert.InRange(bytes, minBytes, int.MaxValue));
    }
}
