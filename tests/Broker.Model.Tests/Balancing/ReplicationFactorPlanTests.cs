using Broker.Model.Balancing;
using Xunit;

namespace Broker.Model.Tests.Balancing;

/// <summary>Brokers 1 to 6, in pairs on three racks.</summary>
public sealed class ReplicationFactorPlanTests
{
    [Fact]
    public void New_replicas_spread_over_racks_and_brokers_and_keep_the_leader()
    {
        List<PlannedMove> moves = Plan(3, [.. Enumerable.Range(0, 60).Select(i => new[] { (i % 6) + 1 })]).Moves;

        Assert.Equal(60, moves.Count);
        Assert.All(moves, move => Assert.Equal((move.Partition.Partition % 6) + 1, move.To[0].Value));
        Assert.All(moves, move => Assert.Equal([0, 1, 2], move.To.Select(RackOf).Order()));
        Assert.All(moves, move => Assert.Equal(200, move.Bytes));
        Assert.All(moves.SelectMany(move => move.To).CountBy(id => id), n => Assert.InRange(n.Value, 27, 33));
    }

    [Fact]
    public void A_draining_broker_gets_no_replica()
    {
        Assert.DoesNotContain(new BrokerId(6), Plan(5, [[1]], unavailable: 6).Moves[0].To);
        Assert.Contains("only 5", Plan(6, [[1]], unavailable: 6).Obstacle);
        Assert.Contains("only 6", Plan(int.MaxValue, [[1]]).Obstacle);
    }

    [Fact]
    public void The_copies_of_all_partitions_must_fit_together()
    {
        Assert.Null(Plan(6, [[1], [1]], freeBytes: 250).Obstacle);
        Assert.Contains("disk space", Plan(6, [[1], [1], [1]], freeBytes: 250).Obstacle);
    }

    [Theory]
    [InlineData(3, 0, "1,3,5")]
    [InlineData(3, 3, "1,2,5")]
    [InlineData(1, 0, "1")]
    public void Lagging_replicas_and_those_that_share_a_rack_are_dropped_first(int factor, int lagging, string kept) =>
        Assert.Equal(kept, string.Join(',', Plan(factor, [[1, 2, 3, 5]], lagging: lagging).Moves[0].To));

    [Fact]
    public void A_broker_in_maintenance_keeps_the_only_replica_of_its_rack() =>
        Assert.Equal("1,3,5", string.Join(',', Plan(3, [[1, 2, 3, 5]], unavailable: 5).Moves[0].To));

    private static int RackOf(BrokerId broker) => (broker.Value - 1) / 2;

    private static (List<PlannedMove> Moves, string? Obstacle) Plan(
        int factor, int[][] replicas, int unavailable = 0, int lagging = 0, long freeBytes = -1)
    {
        ReplicaLayout layout = new(
            [
                .. from id in Enumerable.Range(1, 6)
                   let use = id == unavailable ? BrokerUse.Unavailable : BrokerUse.Active
                   select new BrokerSpec(new(id), $"rack{RackOf(new(id))}", use) { FreeBytes = freeBytes },
            ],
            replicas.Select((ids, i) => new PartitionSpec(new("t", i), [.. ids.Select(id => new BrokerId(id))], 100)),
            BalanceLimits.Default);
        string? obstacle = ReplicationFactorPlan.Run(layout, "t", factor, (_, id) => id.Value == lagging ? 2 : 0);
        return (layout.Moves(), obstacle);
    }
}
