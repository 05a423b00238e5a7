using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests.Installation;

/// <summary>Forces the path of Windows and macOS, on which looking up a Linux storage function throws.</summary>
public sealed class PortableIoTests
{
    [Fact]
    public async Task A_cluster_with_portable_io_keeps_its_records_when_all_brokers_are_killed()
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(count: 0, more: 3);
        await StartAsync(cluster);

        // More partitions than a broker flushes one by one.
        await cluster.RunAsync("topic", "create", "orders", "--partitions", "30");
        string[] values = [.. Enumerable.Range(100, 300).Select(number => $"v{number}")];
        await ChildProcess.RunAsync(
            Tree.Executable,
            ["produce", "orders", "--key-separator", ":", "-b", cluster.Bootstrap],
            string.Concat(values.Select(value => $"{value}:{value}\n")));

        await Task.WhenAll(cluster.Brokers.Select(broker => broker.KillAsync()));
        await StartAsync(cluster);
        string read = await cluster.RunAsync("consume", "orders", "--from", "beginning", "--until-end");
        Assert.Equal(values, read.TrimEnd().Split('\n').Order());
        Assert.All(cluster.Brokers, broker => Assert.Contains("portable I/O", broker.Printed));
    }

    private static Task StartAsync(ProcessCluster cluster)
    {
        foreach (BrokerProcess broker in cluster.Brokers)
        {
            broker.Launcher = ["env", "BROKER_PORTABLE_IO=1"];
            broker.Start();
        }

        return cluster.WaitUntilReadyAsync();
    }
}
