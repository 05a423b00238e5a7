using Broker.Client;
using Broker.Client.Health;
using Broker.Model.Acls;
using Broker.Server.Configuration;
using Broker.Server.Security;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Security;

/// <summary>One broker restarts from a file that differs from the others' in its security settings.</summary>
[Trait("Tier", "Default")]
public sealed class DifferingBrokerTests
{
    private const string ClassName = "authorizer.class.name";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ACLs_apply_everywhere_until_the_last_broker_has_restarted_without_the_authorizer()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(token: Token);
        await cluster.CreateTopicAsync("payroll", token: Token);

        foreach (TestBroker broker in cluster.Brokers)
        {
            Assert.All(cluster.Brokers, each => Assert.False(MayRead(each, new("intern"))));
            await RestartAsync(broker, new() { [ClassName] = "", ["super.users"] = "" });
        }

        await Eventually.HoldsAsync(() => cluster.Brokers.All(each => MayRead(each, new("intern"))));
        await RestartAsync(cluster[1], new() { [ClassName] = "StandardAuthorizer", ["super.users"] = "User:admin" });
        await Eventually.HoldsAsync(() => !cluster.Brokers.Any(each => MayRead(each, new("intern"))));
        Assert.All(cluster.Brokers, each => Assert.True(MayRead(each, new("admin"))));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task ACLs_apply_after_a_restart_without_the_authorizer_and_without_the_quorum()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(token: Token);
        await cluster.CreateTopicAsync("payroll", new TopicSettings { Partitions = 3, ReplicationFactor = 1 }, Token);
        await RestartAsync(cluster[3], new() { [ClassName] = "" });
        foreach (TestBroker broker in cluster.Brokers)
            await broker.StopAsync();

        cluster[3].Start();
        await cluster[3].Node.Ready.WaitAsync(TimeSpan.FromMinutes(2), Token);

        Assert.False(MayRead(cluster[3], new("intern")));
        Assert.True(MayRead(cluster[3], new("admin")));
    }

    [Fact]
    public async Task A_listener_that_lacks_the_login_serves_no_records_even_without_ACLs()
    {
        TestClusterOptions options = new() { Settings = new Dictionary<string, string> { [ClassName] = "" } };
        await using TestCluster cluster = await TestCluster.StartSecureAsync(options, Token);
        await cluster.CreateTopicAsync("payroll", token: Token);

        await RestartAsync(cluster[3], new() { ["listener.security.protocol.map"] = "" });

        Assert.False(MayRead(cluster[3], Principal.Anonymous));
        Assert.True(MayRead(cluster[3], new("admin")));
        await using BrokerClient client = await BrokerClient.ConnectAsync(
            ClientOptions.For($"{cluster[3].Address}"), Token);
        Assert.Empty(await client.Admin.ListTopicsAsync(Token));
    }

    [Fact]
    public async Task An_open_peer_port_is_refused_and_one_that_migrates_is_not_healthy()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        TestBroker broker = cluster[1];
        await broker.StopAsync();
        broker.Configure(new Dictionary<string, string>
        {
            ["peer.bind"] = $"0.0.0.0:{broker.Options.PeerBind.Port}",
            ["peer.secret"] = "0123456789abcdef",
            ["peer.secret.migration"] = "true",
        });
        await broker.RestartAsync(Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Assert.Equal(HealthSeverity.Warning, (await FindAsync())?.Severity);

        await RestartAsync(broker, new() { ["allow.insecure.listeners"] = "true" });
        Assert.Null(await FindAsync());

        await Assert.ThrowsAsync<ConfigurationException>(
            () => RestartAsync(broker, new() { ["allow.insecure.listeners"] = "false", ["peer.secret"] = "" }));

        async Task<HealthProblem?> FindAsync() => (await ClusterHealthCheck.RunAsync(client, Token)).Findings
            .SingleOrDefault(each => each.Condition == "peer_port_open");
    }

    private static Task RestartAsync(TestBroker broker, Dictionary<string, string> settings)
    {
        broker.Configure(settings);
        return broker.RestartAsync(Token);
    }

    private static bool MayRead(TestBroker broker, Principal principal) => broker.Node.Services!.Authorizer.Allows(
        new(principal, "127.0.0.1", "", "client", Token), AclOperation.Read, Resource.Topic("payroll"));
}
