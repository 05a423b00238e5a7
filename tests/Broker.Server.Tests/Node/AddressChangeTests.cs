using Broker.Interop.Tests.Cluster;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Node;

public sealed class AddressChangeTests
{
    private readonly int[] _ports = FreePorts.Take(8);

    /// <summary>Brokers 1 to 3 are voters, and broker 4 is an observer.</summary>
    [Theory]
    [InlineData(new[] { 1, 2, 3, 4 }, true)]
    [InlineData(new[] { 2, 3, 4 }, false)]
    public async Task Brokers_that_restart_at_new_addresses_register_them(int[] moved, bool knowEachOther)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = 4, BrokerSettings = id => Addresses(id, []) },
            TestContext.Current.CancellationToken);
        await UntilRegisteredAsync(cluster, []);
        await Task.WhenAll(moved.Select(id => cluster[id].StopAsync()));

        foreach (int id in moved)
        {
            cluster[id].Configure(Addresses(id, knowEachOther ? moved : [id]));
            cluster[id].Start();
        }

        await UntilRegisteredAsync(cluster, moved);
    }

    private int PortOf(int id, int[] moved) => _ports[moved.Contains(id) ? id + 3 : id - 1];

    private Task UntilRegisteredAsync(TestCluster cluster, int[] moved) => NodeCluster.UntilAsync(
        () => cluster.Brokers.All(node => node.Node.IsReady && node.Node.Cluster!.Image.Brokers.Values
            .Count(broker => broker.IsAlive && broker.Peer.Port == PortOf(broker.Id.Value, moved)) == 4),
        "every broker is ready and knows all addresses");

    private Dictionary<string, string> Addresses(int id, int[] moved) => new()
    {
        ["metadata.voters"] = string.Join(',', Enumerable.Range(1, 3).Select(n => $"{n}@127.0.0.1:{PortOf(n, moved)}")),
        ["listeners.client.bind"] = "127.0.0.1:0",
        ["peer.bind"] = $"127.0.0.1:{PortOf(id, moved)}",
    };
}
