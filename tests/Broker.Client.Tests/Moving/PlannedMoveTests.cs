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
    public async Task An_older_broker_reports_no_replica_count_instead_of_zero()
    {
        await using ScriptedBroker broker = new();
        broker.On<ListPartitionReassignmentsRequest>(
            ApiKey.ListPartitionReassignments, _ => new ListPartitionReassignmentsResponse());
        await using BrokerClient client = await broker.ConnectAsync(Token);

        Assert.Null(await client.Balancer.CountReplicasAsync(ScriptedBroker.Id, Token));
    }

    [Fact]
    public async Task One_upgraded_broker_is_enough_for_the_replica_count()
    {
        await using ScriptedBroker older = new(), upgraded = new();
        older.On<ListPartitionReassignmentsRequest>(
            ApiKey.ListPartitionReassignments, _ => new ListPartitionReassignmentsResponse());
        older.On<DescribeClusterRequest>(ApiKey.DescribeCluster, _ => new DescribeClusterResponse
        {
            Brokers =
            {
                new() { BrokerId = new(1), Host = older.Address.Host, Port = older.Address.Port },
                new() { BrokerId = new(2), Host = upgraded.Address.Host, Port = upgraded.Address.Port },
            },
        });
        upgraded.On<ListPartitionReassignmentsRequest>(
            ApiKey.ListPartitionReassignments, request => new ListPartitionReassignmentsResponse
            {
                ReplicaCounts = { new() { BrokerId = new(1), Total = request.IncludePins ? 3 : 0, Hidden = 2 } },
            });
        await using BrokerClient client = await older.ConnectAsync(Token);

        ReplicaCount? count = await client.Balancer.CountReplicasAsync(new(1), Token);

        Assert.Equal((3, 2), (count?.Total, count?.Hidden));
    }
}
