using Broker.Client.Health;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class MinorityTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_that_know_only_an_isolated_broker_find_the_majority_while_there_is_one()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        TestBroker isolated = await cluster.WaitForMetadataLeaderAsync(Token);
        await using BrokerClient running = await cluster.ConnectAsync(Token);
        BrokerDescription entry = (await running.Admin.DescribeClusterAsync(Token)).Brokers[isolated.Id - 1];
        await isolated.IsolateAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!isolated.Node.Cluster!.IsInMinority)
            await Task.Delay(50, limit.Token);
        await cluster.WaitForMetadataLeaderAsync(Token);

        ClientOptions options = cluster.ClientOptions with { BootstrapServers = [entry.Address] };
        await using var fresh = BrokerClient.Create(options);
        await fresh.Admin.CreateTopicAsync("new", new() { ReplicationFactor = 2 }, Token);

        // Requests go to the known brokers in turn.
        foreach (BrokerClient client in new[] { running, running, running, fresh })
            Assert.InRange((await client.Admin.DescribeClusterAsync(Token)).Controller.Value, 1, 3);
        Assert.Null((await ClusterHealthCheck.RunAsync(fresh, Token)).QuorumLost);

        foreach (int other in Enumerable.Range(1, 3).Except([isolated.Id]))
            await cluster[other].KillAsync();
        await using var last = BrokerClient.Create(options);
        ClusterHealthReport report = await ClusterHealthCheck.RunAsync(last, Token);
        Assert.Equal("minority_view", report.ClusterProblems().First().Condition);
        Assert.NotNull(report.QuorumLost);
    }
}
