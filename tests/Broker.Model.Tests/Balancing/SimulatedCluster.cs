using Broker.Model.Balancing;
using Xunit;

namespace Broker.Model.Tests.Balancing;

/// <summary>A cluster as the planner sees it. Carrying out a plan checks each move for safety.</summary>
internal sealed class SimulatedCluster
{
    public const long Mebibyte = 1 << 20;

    public List<BrokerSpec> Brokers { get; } = [];

    public List<PartitionSpec> Partitions { get; } = [];

    /// <summary>Disk sizes, and the space that other files take, by broker id.</summary>
    public Dictionary<int, (long Total, long Foreign)> Disks { get; } = [];

    public static BrokerId[] Ids(params IEnumerable<int> ids) => [.. ids.Select(id => new BrokerId(id))];

    /// <summary>Broker ids start at 1, and a broker's rack is its id modulo the number of racks.</summary>
    public SimulatedCluster Grow(int brokers, int racks = 0)
    {
        for (int id = Brokers.Count + 1; id <= brokers; id++)
            Brokers.Add(new BrokerSpec(new BrokerId(id), racks == 0 ? null : $"r{id % racks}", BrokerUse.Active));
        return this;
    }

    public void Add(int[] replicas, long bytes = 0, long traffic = 0, Mobility mobility = Mobility.Free,
        string topic = "t") => Partitions.Add(
            new PartitionSpec(new TopicPartition(topic, Partitions.Count), Ids(replicas), bytes)
            {
                Traffic = traffic,
                Mobility = mobility,
            });

    public Dictionary<BrokerId, long> Sum(Func<PartitionSpec, long> load, bool isLeaderOnly = false)
    {
        Dictionary<BrokerId, long> sums = Brokers.ToDictionary(broker => broker.Id, _ => 0L);
        foreach (PartitionSpec partition in Partitions)
        {
            foreach (BrokerId replica in partition.Replicas.Take(isLeaderOnly ? 1 : int.MaxValue))
                sums[replica] += load(partition);
        }

        return sums;
    }

    public double UsageOf(int broker) =>
        (double)(Sum(each => each.Bytes)[new BrokerId(broker)] + Disks[broker].Foreign) / Disks[broker].Total;

    public List<PlannedMove> Plan()
    {
        Dictionary<BrokerId, long> bytes = Sum(partition => partition.Bytes);
        BrokerSpec[] brokers = [.. Brokers.Select(broker => Disks.TryGetValue(broker.Id.Value, out var disk)
            ? broker with
            {
                TotalBytes = disk.Total,
                FreeBytes = Math.Max(0, disk.Total - disk.Foreign - bytes[broker.Id]),
            }
            : broker)];
        var layout = new ReplicaLayout(brokers, Partitions, BalanceLimits.Default);
        foreach (PlannedBroker leaving in layout.Brokers.Where(broker => broker.IsLeaving))
            Evacuation.Run(layout, leaving);
        BalancePlanner.Balance(layout);
        return layout.Moves();
    }

    public List<PlannedMove> Balance()
    {
        List<PlannedMove> moves = Plan();
        Apply(moves);
        return moves;
    }

    public void Apply(IEnumerable<PlannedMove> moves)
    {
        foreach (PlannedMove move in moves)
        {
            PartitionSpec partition = Partitions[move.Partition.Partition];
            Assert.Equal(partition.Replicas, move.From);
            Assert.Equal(move.From.Count, move.To.Distinct().Count());
            Assert.Equal(partition.Bytes * move.Adding.Count(), move.Bytes);
            Assert.EndsWith(".", move.Explanation, StringComparison.Ordinal);
            Assert.All(move.Adding, broker => Assert.Equal(BrokerUse.Active, Brokers[broker.Value - 1].Use));
            if (move.Reason != MoveReason.Drain)
            {
                Assert.NotEqual(Mobility.Fixed, partition.Mobility);
                Assert.True(RackSizes(move.To).Length >= RackSizes(move.From).Length);
                Assert.True(RackSizes(move.To).Max() <= RackSizes(move.From).Max());
            }

            Partitions[move.Partition.Partition] = partition with { Replicas = move.To };
        }
    }

    public int[] RackSizes(IEnumerable<BrokerId> replicas) =>
        [.. replicas.CountBy(replica => Brokers[replica.Value - 1].Rack ?? "").Select(rack => rack.Value)];
}
