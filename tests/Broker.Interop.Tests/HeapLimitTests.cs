using Broker.Client;
using Broker.Interop.Tests.Cluster;
using Broker.Model;
using Broker.Protocol;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>Brokers under a real heap limit. <c>.ci/run</c> runs this class on the native executable.</summary>
[Trait("Tier", "Full")]
public sealed class HeapLimitTests
{
    private const long HeapBytes = 128 << 20;
    private const int Partitions = 30;

    private static readonly StateKind[] Stored = [StateKind.TransactionalIds, StateKind.Producers, StateKind.Offsets];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Brokers_with_full_budgets_take_over_and_restart_in_the_same_heap()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(count: 0, more: 3, configure: settings =>
        {
            settings["group.initial.rebalance.delay.ms"] = 0;
            settings["group.consumer.session.timeout.ms"] = 1_800_000;
            settings["group.share.session.timeout.ms"] = 1_800_000;
        });
        foreach (BrokerProcess broker in cluster.Brokers)
            broker.Launcher = ["env", $"DOTNET_GCHeapHardLimit=0x{HeapBytes:X}"];
        await StartAsync();
        await cluster.RunAsync("topic", "create", StateFlood.Topic, "-p", $"{Partitions}", "-r", "3");
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(cluster.Bootstrap), Token);
        TopicId topic = (await client.Admin.DescribeTopicAsync(StateFlood.Topic, Token)).Id;

        StateFlood flood = FloodOf(cluster.Brokers);
        await flood.CreateCoordinatorsAsync();
        await UseAsync(flood, 0);
        Assert.NotEqual(0, await flood.FillAsync(5, StateKind.SharePartitions));
        Assert.NotEqual(0, await flood.FillAsync(
            100, StateKind.PendingMembers, StateKind.ClassicMembers, StateKind.ConsumerMembers,
            StateKind.ShareMembers));
        foreach (StateKind kind in Stored)
            Assert.NotEqual(0, await flood.FillAsync(100, kind));
        await UseAsync(flood, 1);

        await cluster.Broker(1).KillAsync();
        await UseAsync(FloodOf(cluster.Brokers.Skip(1)), 2);
        foreach (BrokerProcess broker in cluster.Brokers)
            await broker.KillAsync();
        await StartAsync();
        await UseAsync(flood, 3);

        Assert.Contains("budget_nearly_used", await cluster.RunAsync("cluster", "health", "--watch"));
        Assert.All(cluster.Brokers, broker => Assert.DoesNotMatch("(?i)out ?of ?memory", broker.Printed));

        StateFlood FloodOf(IEnumerable<BrokerProcess> brokers) => new(
            [.. brokers.Select(broker => HostAndPort.TryParse(broker.Client, out HostAndPort at) ? at : default)],
            topic,
            Partitions);

        async Task StartAsync()
        {
            foreach (BrokerProcess broker in cluster.Brokers)
                broker.Start();
            await cluster.WaitUntilReadyAsync();

            // Without the limit in effect, this test would show nothing.
            using var http = new HttpClient();
            foreach (BrokerProcess broker in cluster.Brokers)
            {
                string metrics = await http.GetStringAsync($"http://{broker.Http}/metrics", Token);
                Assert.Matches($"(?m)^broker_memory_limit_bytes{{.*\"heap\".*}} {HeapBytes}\\b", metrics);
            }
        }
    }

    private static async Task UseAsync(StateFlood flood, int use)
    {
        foreach (StateKind kind in Stored)
            Assert.Equal((kind, ErrorCode.None), (kind, await flood.UseAsync(kind, use)));
    }
}
