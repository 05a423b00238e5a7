using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests;

public sealed class GrownClusterTests
{
    [Fact]
    public async Task The_first_broker_rejoins_with_an_empty_disk_although_its_file_lists_no_other_voter()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(count: 1, more: 2, configure: settings =>
        {
            settings["metadata.voters"] = new JsonArray((string)settings["metadata.voters"]![0]!);
            settings["balancer.delay.ms"] = 1000;
            settings.Remove("default.replication.factor");
            settings.Remove("min.insync.replicas");
        });
        BrokerProcess first = cluster.Broker(1);
        await cluster.RunAsync("topic", "create", "orders", "-p", "1");
        await ChildProcess.RunAsync("kcat", ["-b", first.Client, "-P", "-t", "orders"], "kept\n");

        cluster.Broker(2).Start();
        cluster.Broker(3).Start();
        await cluster.WaitUntilReadyAsync();
        await Deadline.UntilAsync("three replicas in sync", ChildProcess.Limit, async () =>
            await new ConfluentClient(cluster.Bootstrap).DescribeAsync("orders") is [{ InSync: 3 }]);
        await cluster.RunAsync("cluster", "health", "--watch");

        await first.KillAsync();
        Directory.Delete(cluster.DataOf(1), recursive: true);
        first.Start();
        await cluster.WaitUntilReadyAsync();

        Assert.Equal("kept\n", await ChildProcess.RunAsync("kcat", ["-b", first.Client, "-Ceq", "-t", "orders"]));
        await cluster.RunAsync("cluster", "health", "--watch");
    }
}
