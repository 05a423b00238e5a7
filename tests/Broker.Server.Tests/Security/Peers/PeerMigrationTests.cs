using Broker.Client;
using Broker.Client.Health;
using Broker.Server.Tests.Node;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Security.Peers;

[Trait("Tier", "Full")]
public sealed class PeerMigrationTests
{
    private const int PeerRejected = 3005;
    private const string Old = "old-0123456789abcdef";
    private const string New = "new-0123456789abcdef";

    private readonly EventLog _log = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cluster_without_a_secret_bootstraps_and_replaces_a_disk(bool hasBootstrapUser)
    {
        await using TestCluster cluster = await StartAsync(hasBootstrapUser
            ? []
            : new() { ["sasl.bootstrap.user"] = "", ["sasl.bootstrap.password"] = "" });
        await cluster[3].KillAsync();
        Directory.Delete(cluster[3].Options.DataDirectory, recursive: true);

        cluster[3].Configure(new Dictionary<string, string> { ["listener.security.protocol.map"] = "" });
        cluster[3].Start();
        await Eventually.HoldsAsync(() => _log.Contains(PeerRejected));
        Assert.False(cluster[3].Node.IsReady);

        await cluster[3].KillAsync();
        cluster[3].Configure(new Dictionary<string, string> { ["listener.security.protocol.map"] = "client:SASL_SSL" });
        await cluster[3].RestartAsync(Token);
        Assert.True(cluster[3].Node.IsReady);
    }

    [Fact]
    public async Task Rolling_restarts_add_a_secret_rotate_it_and_move_to_TLS()
    {
        await using TestCluster cluster = await StartAsync([]);
        (bool WarnsAfter, Dictionary<string, string> Settings)[] steps =
        [
            (true, new() { ["peer.secret"] = Old, ["peer.secret.migration"] = "true" }),
            (false, new() { ["peer.secret"] = $"{Old},{New}", ["peer.secret.migration"] = "false" }),
            (false, new() { ["peer.secret"] = New, ["peer.ssl.migration"] = "true" }),
            (false, new() { ["security.inter.broker.protocol"] = "SSL" }),
            (false, new() { ["peer.secret"] = "", ["peer.ssl.migration"] = "false" }),
        ];
        await cluster.CreateTopicAsync("orders", token: Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        foreach ((bool warns, Dictionary<string, string> settings) in steps)
        {
            foreach (TestBroker broker in cluster.Brokers)
            {
                broker.Configure(settings);
                await broker.StopAsync();
                await producer.SendAsync("orders", "k", "v", Token);
                await broker.RestartAsync(Token);
            }

            var health = await ClusterHealthCheck.RunAsync(client, Token);
            Assert.Equal(warns, health.Warnings.Any(each => each.Condition == "peer_port_open"));
        }
    }

    private Task<TestCluster> StartAsync(Dictionary<string, string> settings)
    {
        settings["security.inter.broker.protocol"] = "PLAINTEXT";
        return TestCluster.StartSecureAsync(new TestClusterOptions { Settings = settings, Loggers = _log }, Token);
    }
}
