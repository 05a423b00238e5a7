using Broker.Cli.Commands.Topics;
using Broker.Client;
using Broker.Client.Disks;
using Broker.Client.Moving;
using Broker.Model;
using Xunit;

namespace Broker.Cli.Tests.Commands.Topics;

/// <summary>Brokers 1 to 6, in pairs on three racks.</summary>
public sealed class ReplicationFactorPlanTests
{
    [Fact]
    public void New_replicas_spread_over_racks_and_brokers_and_keep_the_leader()
    {
        IReadOnlyList<ReplicaMove> moves = Plan(3, [.. Enumerable.Range(0, 60).Select(i => new[] { (i % 6) + 1 })]);

        Assert.All(moves, move => Assert.Equal((move.Partition % 6) + 1, move.Replicas[0].Value));
        Assert.All(moves, move => Assert.Equal([0, 1, 2], move.Replicas.Select(RackOf).Order()));
        Assert.All(moves.SelectMany(move => move.Replicas).CountBy(id => id), n => Assert.InRange(n.Value, 27, 33));
    }

    [Fact]
    public void A_draining_broker_gets_no_replica()
    {
        Assert.DoesNotContain(new BrokerId(6), Plan(5, [[1]], draining: 6)[0].Replicas);
        Assert.Contains("only 5", Assert.Throws<UsageException>(() => Plan(6, [[1]], draining: 6)).Message);
    }

    [Theory]
    [InlineData(3, 0, "1,3,5")]
    [InlineData(3, 3, "1,2,5")]
    [InlineData(1, 0, "1")]
    public void Lagging_replicas_and_those_that_share_a_rack_are_dropped_first(int factor, int lagging, string kept) =>
        Assert.Equal(kept, string.Join(',', Plan(factor, [[1, 2, 3, 5]], lagging: lagging)[0].Replicas));

    private static int RackOf(BrokerId broker) => (broker.Value - 1) / 2;

    private static IReadOnlyList<ReplicaMove> Plan(int factor, int[][] replicas, int draining = 0, int lagging = 0)
    {
        PartitionDescription[] partitions =
        [
            .. replicas.Select(ids => Array.ConvertAll(ids, id => new BrokerId(id))).Select((ids, index) =>
                new PartitionDescription(index, ids[0], default, ids, [.. ids.Where(id => id.Value != lagging)], [])),
        ];
        var topic = new TopicDescription("t", TopicId.Empty, false, partitions);
        return ReplicationFactorPlan.Make(topic, factor, new ClusterLayout
        {
            Brokers =
            [
                .. Enumerable.Range(1, 6).Select(id => new BrokerId(id))
                    .Select(id => new BrokerDescription(id, default, $"rack{RackOf(id)}")),
            ],
            Draining = new HashSet<BrokerId> { new(draining) },
            Topics = [topic],
            Moves = [],
            Disks = DiskSurvey.Nothing,
        });
    }
}
