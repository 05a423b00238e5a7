using Broker.Client;
using Broker.Server.Security.Tls;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Security.Authentication;

public sealed class SecureClusterTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_and_a_changed_password_survive_failover_and_restart()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(token: Token);
        await cluster.CreateTopicAsync("orders", token: Token);
        await using (BrokerClient first = await cluster.ConnectAsync(Token))
            await first.Users.SetPasswordAsync("admin", "changed", token: Token);

        await using BrokerClient client = await BrokerClient.ConnectAsync(
            cluster.ClientOptions with { Sasl = cluster.Security!.Admin with { Password = "changed" } }, Token);
        await using var producer = client.CreateProducer<string, string>();
        string[] values = [new('x', 900_000), "after"];
        await producer.SendAsync("orders", "k", values[0], Token);
        await cluster.KillLeaderAsync("orders", token: Token);
        await producer.SendAsync("orders", "k", values[1], Token);
        await cluster.HealAsync(Token);

        Assert.Equal(values, await ReadAsync(client, values.Length));
        await Assert.ThrowsAsync<RequestException>(() => cluster.ConnectAsync(Token));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_plaintext_cluster_is_secured_by_rolling_restarts()
    {
        var audit = new AuditLines();
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Loggers = audit }, Token);
        var authority = new CertificateAuthority(cluster[1].Options.DataDirectory + "-tls", TimeProvider.System);
        Dictionary<string, string>[] steps =
        [
            new()
            {
                ["ssl.keystore.location"] = authority.IssueBroker(1, ["127.0.0.1"], TimeSpan.FromDays(30)),
                ["ssl.truststore.location"] = authority.CertificateFile,
                ["peer.ssl.migration"] = "true",
            },
            new() { ["security.inter.broker.protocol"] = "SSL" },
            new() { ["peer.ssl.migration"] = "false" },
        ];
        await cluster.CreateTopicAsync("orders", token: Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        List<string> sent = [];
        foreach ((var step, TestBroker broker) in steps.SelectMany(_ => cluster.Brokers, (step, each) => (step, each)))
        {
            broker.Configure(step);
            sent.Add($"{sent.Count}");
            await Task.WhenAll(broker.RestartAsync(Token), producer.SendAsync("orders", "k", sent[^1], Token));
        }

        Assert.Equal(sent, await ReadAsync(client, sent.Count));
        Assert.DoesNotContain(audit.Lines, line => line.Contains("plaintext was sent"));
        var refused = await Assert.ThrowsAsync<RequestException>(
            () => BrokerClient.ConnectAsync(ClientOptions.For($"{cluster[1].Options.PeerAdvertised}"), Token));
        Assert.Contains("requires TLS", refused.Message);
    }

    private static async Task<string[]> ReadAsync(BrokerClient client, int count)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "readers" });
        consumer.Subscribe("orders");
        return await consumer.ReadAsync(limit.Token).Select(record => record.Value!).Take(count).ToArrayAsync();
    }
}
