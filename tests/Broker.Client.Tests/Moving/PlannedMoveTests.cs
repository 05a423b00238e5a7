using Broker.Client.Moving;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Moving;

public sealed class PlannedMoveTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(1, true, true)]
    [InlineData(0, false, true)]
    public async Task A_move_forbids_a_change_of_the_replication_factor_where_the_broker_supports_that(
        short version, bool allows, bool expected)
    {
        await using ScriptedBroker broker = new();
        broker.MaxVersions[ApiKey.AlterPartitionReassignments] = version;
        bool? sent = null;
        broker.On<AlterPartitionReassignmentsRequest>(ApiKey.AlterPartitionReassignments, request =>
        {
            sent = request.AllowReplicationFactorChange;
            return new AlterPartitionReassignmentsResponse { Responses = { new() { Name = "t" } } };
        });
        await using BrokerClient client = await broker.ConnectAsync(Token);

        ReplicaMove move = new("t", 0, [ScriptedBroker.Id]);
        await client.Balancer.MoveAsync(allows ? move with { AllowsFactorChange = true } : move, Token);

        Assert.Equal(expected, sent);
    }

    [Fact]
    public async Task Apache_Kafka_fails_the_replica_count_instead_of_reporting_zero()
    {
        await using ScriptedBroker broker = new();
        broker.On<ListPartitionReassignmentsRequest>(
            ApiKey.ListPartitionReassignments, _ => new ListPartitionReassignmentsResponse());
        await using BrokerClient client = await broker.ConnectAsync(Token);

        await Assert.ThrowsAsync<RequestException>(() => client.Balancer.CountReplicasAsync(ScriptedBroker.Id, Token));
    }
}
