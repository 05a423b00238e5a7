using Broker.Interop.Tests.Cluster;
using Broker.Server.Configuration;
using Xunit;

namespace Broker.Server.Tests.Node;

public sealed class AddressChangeTests : IAsyncDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("broker-moves-").FullName;
    private readonly int[] _ports = FreePorts.Take(8);
    private readonly Dictionary<int, NodeUnderTest> _nodes = [];

    /// <summary>Brokers 1 to 3 are voters, and broker 4 is an observer.</summary>
    [Theory]
    [InlineData(new[] { 1, 2, 3, 4 }, true)]
    [InlineData(new[] { 2, 3, 4 }, false)]
    public async Task Brokers_that_restart_at_new_addresses_register_them(int[] moved, bool knowEachOther)
    {
        for (int id = 1; id <= 4; id++)
            Start(id, []);
        await UntilRegisteredAsync([]);
        await Task.WhenAll(moved.Select(id => _nodes[id].DisposeAsync().AsTask()));

        foreach (int id in moved)
            Start(id, knowEachOther ? moved : [id]);

        await UntilRegisteredAsync(moved);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(node => node.DisposeAsync().AsTask()));
        Directory.Delete(_root, recursive: true);
    }

    private int PortOf(int id, int[] moved) => _ports[moved.Contains(id) ? id + 3 : id - 1];

    private Task UntilRegisteredAsync(int[] moved) => NodeCluster.UntilAsync(
        () => _nodes.Values.All(node => node.Current!.IsReady && node.Current.Cluster!.Image.Brokers.Values
            .Count(broker => broker.IsAlive && broker.Peer.Port == PortOf(broker.Id.Value, moved)) == 4),
        "every broker is ready and knows all addresses");

    private void Start(int id, int[] moved)
    {
        string voters = string.Join(',', Enumerable.Range(1, 3).Select(n => $"{n}@127.0.0.1:{PortOf(n, moved)}"));
        string[] settings =
        [
            $"--broker.id={id}", $"--data.dir={_root}/{id}", $"--metadata.voters={voters}",
            "--listeners.client.bind=127.0.0.1:0", $"--peer.bind=127.0.0.1:{PortOf(id, moved)}",
        ];
        _nodes[id] = new NodeUnderTest(BrokerOptionsLoader.Load("test", "{}", [], settings), new EventLog());
        _nodes[id].Start();
    }
}
