using Broker.Client;
using Broker.Client.Health;
using Broker.Model;
using Broker.Storage;
using Broker.Testing;
using Xunit;
using static Broker.Server.Tests.Node.NodeCluster;

namespace Broker.Server.Tests.Node;

[Trait("Tier", "Default")]
public sealed class ClusterHealthTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Disks_replaced_in_turn_as_each_broker_becomes_ready_lose_nothing()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        await using (BrokerClient client = await cluster.ConnectAsync(Token))
        await using (var producer = client.CreateProducer<string, string>())
            await producer.SendAsync("orders", "key", "acknowledged", token: Token);

        foreach (TestBroker broker in cluster.Brokers)
        {
            await broker.KillAsync();
            Directory.Delete(broker.Options.DataDirectory, recursive: true);
            Assert.All(cluster.Brokers.Except([broker]), other => Assert.Null(other.Node.NotReadyReason));
            broker.Start();
            await UntilAsync(() => broker.Node.IsCaughtUp, $"{broker} has caught up");
            Assert.Contains(SegmentsOf(broker), file => File.ReadAllText(file).Contains("acknowledged"));
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_partition_that_waits_after_a_torn_tail_has_no_leader_and_blocks_no_cold_start()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await cluster.CreateTopicAsync("orders", 1, Token);
        TestBroker leader = await cluster.WaitForLeaderAsync("orders", 0, Token);
        (TestBroker torn, TestBroker lost) = (cluster[(leader.Id % 3) + 1], cluster[((leader.Id + 1) % 3) + 1]);
        await torn.RestartAsync(Token);
        await UntilAsync(() => torn.Node.IsCaughtUp, "the follower has the leader's entry");
        foreach (TestBroker broker in (TestBroker[])[torn, lost, leader])
            await broker.KillAsync();
        File.Delete(Path.Combine(torn.Options.DataDirectory, "power"));
        File.AppendAllText(SegmentsOf(torn).Single(), "abcdefgh");

        leader.Start();
        torn.Start();
        await UntilAsync(() => leader.Node.IsCaughtUp && torn.Node.IsCaughtUp, "both brokers are ready");

        Assert.All([leader.Node.Cluster!, torn.Node.Cluster!], view =>
            Assert.Equal(BrokerId.None, view.ReaderOf(view.Image.FindTopic("orders")!, 0).Leader));
        await UntilHealthAsync(cluster, report => report.Partitions is [{ State: "leaderless" }]);

        Directory.Delete(lost.Options.DataDirectory, recursive: true);
        lost.Start();
        await UntilHealthAsync(cluster, report => report.Severity == HealthSeverity.Note);
    }

    [Fact]
    public async Task A_second_volume_gives_a_warning_above_85_percent_and_a_failure_when_full()
    {
        Assert.SkipWhen(HostPlatform.UsesPortableIo, "needs Linux");
        DirectoryInfo second = Directory.CreateDirectory($"/dev/shm/broker-{Path.GetRandomFileName()}");
        try
        {
            FaultyFiles files = null!;
            var options = new TestClusterOptions
            {
                Brokers = 1,
                Settings = { ["disk.reserve.bytes"] = "1048576" },
                ConfigureEnvironment = (_, real) => real with { Files = files = new FaultyFiles(real.Files) },
            };
            await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
            await cluster.CreateTopicAsync("orders", 1, Token);
            await cluster[1].StopAsync();
            string partition = Path.GetDirectoryName(SegmentsOf(cluster[1]).Single())!;
            foreach (FileInfo file in new DirectoryInfo(partition).GetFiles())
                file.MoveTo(Path.Combine(second.FullName, file.Name));
            Directory.Delete(partition);
            Directory.CreateSymbolicLink(partition, second.FullName);
            await cluster[1].RestartAsync(Token);

            SetFreePercent(14);
            ClusterHealthReport warned = await UntilHealthAsync(cluster, report =>
                report.Severity == HealthSeverity.Note && report.Warnings.Any(each => each.Cause.Contains("86% full")));
            Assert.Equal(("disk_usage_high", 1), (warned.Warnings[0].Condition, warned.Warnings[0].Broker?.Value));

            SetFreePercent(0);
            ClusterHealthReport failed =
                await UntilHealthAsync(cluster, report => report.Failures.Any(each => each.Condition == "disk_full"));
            Assert.Equal(HealthSeverity.Error, failed.Severity);

            SetFreePercent(16);
            await UntilHealthAsync(cluster, report => report is { Severity: HealthSeverity.Note, Warnings: [] });

            void SetFreePercent(int percent) =>
                files.FreeBytes = path => files.TotalBytes(path) * (path == partition ? percent : 50) / 100;
        }
        finally
        {
            second.Delete(recursive: true);
        }
    }

    private static string[] SegmentsOf(TestBroker broker) =>
        Directory.GetFiles(Path.Combine(broker.Options.DataDirectory, "topics"), "*.log", SearchOption.AllDirectories);

    private static async Task<ClusterHealthReport> UntilHealthAsync(
        TestCluster cluster, Func<ClusterHealthReport, bool> holds)
    {
        using var limit = new CancellationTokenSource(cluster.Options.Timeout);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        while (true)
        {
            ClusterHealthReport report = await ClusterHealthCheck.RunAsync(client, Token);
            if (holds(report))
                return report;

            Assert.False(limit.IsCancellationRequested, string.Join('\n', report.Findings));
            await Task.Delay(50, Token);
        }
    }
}
