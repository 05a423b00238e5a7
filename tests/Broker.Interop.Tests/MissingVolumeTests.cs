using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Xunit;

namespace Broker.Interop.Tests;

public sealed class MissingVolumeTests
{
    /// <summary>Several times what a bootstrap takes, with the only voter's wait for running brokers.</summary>
    private static readonly TimeSpan BootstrapTime = TimeSpan.FromSeconds(6);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Hosts_whose_volumes_are_all_missing_form_no_new_cluster(int brokers)
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync(brokers, configure: settings =>
        {
            settings.Remove("default.replication.factor");
            settings.Remove("min.insync.replicas");
        });
        await cluster.RunAsync("topic", "create", "orders", "-p", "1");
        string state = Directory.CreateDirectory($"{Path.GetDirectoryName(cluster.DataOf(1))}/state").FullName;
        await cluster.Broker(1).StopAsync();
        cluster.Broker(1).Start();
        await cluster.WaitUntilReadyAsync();

        await RestartAsync(data => Directory.Move(data, $"{data}.volume"));
        await Deadline.UntilAsync("the warning", ChildProcess.Limit, () => Task.FromResult(
            cluster.Brokers.All(broker => broker.Printed.Contains("If the data volume is not mounted"))));
        await Task.Delay(BootstrapTime, TestContext.Current.CancellationToken);
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        foreach (BrokerProcess broker in cluster.Brokers)
            Assert.False(await broker.IsReadyAsync(http));

        await RestartAsync(data =>
        {
            Directory.Delete(data, recursive: true);
            Directory.Move($"{data}.volume", data);
        });
        await cluster.WaitUntilReadyAsync();
        Assert.Contains("orders", await cluster.RunAsync("topic", "list"));

        await RestartAsync(data =>
        {
            Directory.Delete(data, recursive: true);
            File.Delete($"{state}/cluster.id");
        });
        await cluster.WaitUntilReadyAsync();
        Assert.DoesNotContain("orders", await cluster.RunAsync("topic", "list"));

        async Task RestartAsync(Action<string> change)
        {
            await Task.WhenAll(cluster.Brokers.Select(broker => broker.KillAsync()));
            foreach (BrokerProcess broker in cluster.Brokers)
                change(cluster.DataOf(broker.Id));
            foreach (BrokerProcess broker in cluster.Brokers)
                broker.Start();
        }
    }
}
