using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.Moving;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>Broker processes balance and repair themselves while librdkafka writes, and lose no record.</summary>
[Trait("Tier", "Full")]
public sealed class BalancerTests(ITestOutputHelper output)
{
    private const string Topic = "orders";
    private const int DiskMebibytes = 600;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_cluster_grows_from_three_to_nine_brokers_and_shrinks_back()
    {
        await using LoadedCluster load = await LoadedCluster.StartAsync(
            ProcessCluster.StartAsync(3, more: 6, configure: Configure), Topic, partitions: 18, padding: 200);
        ProcessCluster cluster = load.Processes;
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For(cluster.Bootstrap));
        await load.TakesAsync(2000);

        foreach (BrokerProcess broker in cluster.Brokers.Skip(3))
            broker.Start();
        await cluster.WaitUntilReadyAsync();
        await UntilBalancedAsync(client, [6, 6, 6, 6, 6, 6, 6, 6, 6]);
        await load.TakesAsync(500);

        // Only the mark is set: the balancer does the draining.
        foreach (BrokerProcess broker in cluster.Brokers.Skip(3))
            await client.Draining.SetAsync(new(broker.Id), true, Token);
        Assert.Contains(
            "skipped broker 9 because it is draining", await load.RunAsync("cluster", "rebalance", "--plan"),
            StringComparison.Ordinal);
        await UntilBalancedAsync(client, [18, 18, 18, 0, 0, 0, 0, 0, 0]);
        foreach (BrokerProcess broker in cluster.Brokers.Skip(3))
            await broker.StopAsync();

        await load.TakesAsync(500);
        await load.HealthyAsync();
        await load.FindAllAsync();
        await Verdict.AgreeAsync(cluster, cluster.Brokers.Take(3));
    }

    [Fact]
    public async Task Five_brokers_lose_a_voter_fill_a_disk_and_gain_a_broker_without_a_command()
    {
        await using LoadedCluster load = await LoadedCluster.StartAsync(StartFiveAsync(), Topic, 20, padding: 200);
        ProcessCluster cluster = load.Processes;
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For(cluster.Bootstrap));
        await load.TakesAsync(2000);
        await UntilBalancedAsync(client, [12, 12, 12, 12, 12]);

        await cluster.Broker(1).KillAsync();
        SmallDisk.Fill(cluster.Broker(5), cluster.DataOf(5), leaving: (DiskMebibytes / 8) << 20);
        cluster.Broker(6).Start();

        await UntilBalancedAsync(client, [0, 15, 15, 15, 0, 15]);
        await Deadline.UntilAsync("broker 1 to be replaced as a voter", Limit, async () =>
            (await client.Quorum.DescribeAsync(Token)).Voters is { Count: 3 } voters
            && voters.All(voter => voter.Broker.Value is not (1 or 5)));
        Assert.DoesNotContain("balancer", await load.HealthyAsync(), StringComparison.Ordinal);
        await load.TakesAsync(500);

        // The quorum survives the next failure, and a new topic avoids the full disk.
        await cluster.Broker(2).KillAsync();
        await load.TakesAsync(500);
        await load.RunAsync("topic", "create", "later", "--partitions", "8", "--replication-factor", "3");
        Assert.All(await load.Client.DescribeAsync("later"), each => Assert.DoesNotContain(5, each.Replicas));
        await load.FindAllAsync();
    }

    [Fact]
    public async Task The_commands_pause_preview_unpin_and_set_maintenance()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(configure: Configure);
        await ExpectAsync("paused: ", "balancer", "pause");
        await cluster.RunAsync("topic", "create", Topic, "--partitions", "3", "--replication-factor", "3");
        for (int i = 0; i < 3; i++)
            await cluster.RunAsync("cluster", "reassign", $"{Topic}/{i}", "--replicas", "1,2,3");
        await ExpectAsync("3 partition(s) were placed manually", "rebalance", "--plan");
        await ExpectAsync("Broker 1 has 3 preferred leaders", "rebalance", "--plan", "--include-pinned");
        await ExpectAsync("no partition of orders is pinned", "balancer", "unpin", Topic);
        await ExpectAsync("leaders: Broker 1 has 3 preferred leaders", "balancer", "preview");
        await cluster.RunAsync("cluster", "balancer", "resume");
        await ExpectAsync("balanced: ", "balancer", "status", "--watch");

        await ExpectAsync("broker 2 is in maintenance and leads no partition", "maintenance", "2");
        await ExpectAsync("broker cluster maintenance 2 --off", "health");
        JsonNode status = JsonNode.Parse(await cluster.RunAsync("cluster", "balancer", "status", "--format", "json"))!;
        Assert.Equal([false, true, false], status["brokers"]!.AsArray().Select(each => (bool)each!["maintenance"]!));
        await ExpectAsync("no longer in maintenance", "maintenance", "2", "--off");
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For(cluster.Bootstrap));
        await UntilBalancedAsync(client, [3, 3, 3]);

        async Task ExpectAsync(string text, params string[] command)
        {
            string printed = await cluster.RunAsync(["cluster", .. command]);
            output.WriteLine(printed);
            Assert.Contains(text, printed, StringComparison.Ordinal);
        }
    }

    // Only the delays differ from a new cluster's defaults.
    private static void Configure(JsonObject settings)
    {
        settings.Remove("balancer.enable");
        settings["balancer.delay.ms"] = 2000;
        settings["balancer.voter.delay.ms"] = 5000;
        settings["broker.replica.rebuild.delay.ms"] = 5000;
        settings["leader.rebalance.delay.ms"] = 1000;
    }

    private static async Task<ProcessCluster> StartFiveAsync()
    {
        ProcessCluster cluster = await ProcessCluster.StartAsync(4, more: 2, configure: settings =>
        {
            Configure(settings);
            settings["disk.reserve.bytes"] = 4 << 20;
        });
        try
        {
            cluster.Broker(5).Start(SmallDisk.Wrap(cluster.DataOf(5), DiskMebibytes));
            await cluster.WaitUntilReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the balancer rests, with replicas and actual leaders within a tenth of a share.</summary>
    private async Task UntilBalancedAsync(BrokerClient client, int[] replicas)
    {
        string last = "";
        await Deadline.UntilAsync($"replicas {string.Join(' ', replicas)}", Limit, async () =>
        {
            await Task.Delay(500, Token);
            BalancerStatus status = await client.Balancer.DescribeAsync(Token);
            string loads = string.Join(' ', status.Brokers.Select(broker => $"{broker.Replicas}/{broker.Leaders}"));
            if (last != (last = $"{status.State} {loads}"))
                output.WriteLine($"{DateTime.UtcNow:T} {last} {status.Message}");
            return status.State == BalancerState.Balanced && status.Brokers.Count == replicas.Length
                && status.Brokers.Zip(replicas).All(each =>
                    Math.Abs(each.First.Replicas - each.Second) <= each.Second / 10.0
                    && Math.Abs(each.First.Leaders - (each.Second / 3.0)) <= each.Second / 30.0);
        });
    }
}
