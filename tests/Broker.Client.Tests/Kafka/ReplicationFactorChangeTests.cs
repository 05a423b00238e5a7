using Broker.Client.Kafka;
using Broker.Protocol;
using Broker.Protocol.Admin.Replicas;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.Kafka;

public sealed class ReplicationFactorChangeTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_client_plans_as_the_broker_does_and_starts_the_moves()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await cluster.CreateTopicAsync("t", new TopicSettings { Partitions = 3, ReplicationFactor = 1 }, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        ReplicationChange ofBroker = await client.Balancer.SetReplicationFactorAsync("t", 2, validateOnly: true, Token);

        Assert.Equal(TargetsOf(ofBroker), TargetsOf(await RunAsync(2, validateOnly: true)));
        var refusal = await Assert.ThrowsAsync<RequestException>(() => RunAsync(4));
        Assert.Equal(ErrorCode.InvalidReplicationFactor, refusal.Code);
        Assert.Equal(3, (await RunAsync(3)).Moves.Count);
        Assert.Empty((await client.Balancer.SetReplicationFactorAsync("t", 3, validateOnly: true, Token)).Moves);

        Task<ReplicationChange> RunAsync(int factor, bool validateOnly = false) =>
            ReplicationFactorChange.RunAsync(client, new("t", factor, validateOnly), "failed", Token);

        static IEnumerable<string> TargetsOf(ReplicationChange plan) => plan.Moves.Select(m => string.Join(',', m.To));
    }
}
