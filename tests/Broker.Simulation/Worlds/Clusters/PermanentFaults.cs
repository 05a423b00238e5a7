using Broker.Metadata;
using Broker.Model;
using Broker.Simulation.Network;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>The fault of one directed link between brokers.</summary>
public enum LinkFault
{
    /// <summary>Packets in this direction are lost, which also stops connections dialled in the other.</summary>
    Cut,

    /// <summary>Connections dialled in this direction time out, as behind a firewall that drops packets.</summary>
    Filtered,

    /// <summary>Connections dialled in this direction are reset and refused, as if the process had ended.</summary>
    Rejected,
}

public enum BrokerFault
{
    None,
    Killed,

    /// <summary>The host dies silently: it resets no connection of a broker or a client.</summary>
    PoweredOff,
    Paused,
    HungDisk,
    SlowOutbound,
    SlowInbound,
    PacketLoss,
    StarvedCpu,
}

/// <summary>Faults that do not heal: broken links, and a fault of at most one broker.</summary>
public sealed record PermanentFaults(
    IReadOnlyList<(int From, int To, LinkFault Fault)> Links, int Victim = 0, BrokerFault Fault = BrokerFault.None)
{
    public int Brokers { get; init; } = 3;

    /// <summary>The longest flush on every broker; zero leaves the disks fast.</summary>
    public TimeSpan SlowFlush { get; init; }

    /// <summary>Whether the victim has one of the <see cref="SlowFaults"/>.</summary>
    internal bool HasSlowBroker => Fault is >= BrokerFault.SlowOutbound and <= BrokerFault.StarvedCpu;

    private static BrokerId[] Voters => [.. Enumerable.Range(1, ClusterWorld.Voters).Select(id => new BrokerId(id))];

    internal bool HasQuorum => HealthyPairs(Voters).Any();

    /// <summary>Draws faults that leave a healthy majority to the voters and to every partition.</summary>
    internal static PermanentFaults Draw(ClusterWorld world)
    {
        while (true)
        {
            PermanentFaults faults = DrawAny(world.Queue, world.Seats.Count);
            if ((faults.Links.Count > 0 || faults.Fault != BrokerFault.None) && faults.HasQuorum
                && PartitionsOf(world).All(faults.IsAvailable))
            {
                return faults;
            }
        }
    }

    public override string ToString() => string.Join(", ", Links
        .Select(link => $"{link.From}→{link.To} {link.Fault}")
        .Concat(SlowFlush == TimeSpan.Zero ? [] : [$"flushes of {SlowFlush.TotalMilliseconds} ms"])
        .Concat(Fault == BrokerFault.None ? [] : [$"broker {Victim} {Fault}"]));

    /// <summary>Whether the process runs. Its disk may be hung.</summary>
    internal bool IsRunning(BrokerId broker) =>
        broker.Value != Victim || Fault is BrokerFault.None or BrokerFault.HungDisk || HasSlowBroker;

    internal bool IsHealthy(BrokerId broker) => broker.Value != Victim || Fault == BrokerFault.None;

    internal bool AreLinked(BrokerId one, BrokerId other) => IsRunning(one) && IsRunning(other) && !Links.Any(
        link => (link.From, link.To) == (one.Value, other.Value) || (link.To, link.From) == (one.Value, other.Value));

    /// <summary>Whether a peer refuses the broker's connections, which it cannot tell from a stopped process.</summary>
    internal bool IsRefused(BrokerId broker) => (Fault == BrokerFault.Killed && Victim != broker.Value)
        || Links.Any(link => link.From == broker.Value && link.Fault == LinkFault.Rejected);

    /// <summary>Whether the broker has a chain of two-way links to a healthy majority of the three voters.</summary>
    internal bool IsWithQuorum(BrokerId broker)
    {
        BrokerId[] all = [.. Enumerable.Range(1, Brokers).Select(id => new BrokerId(id))];
        List<BrokerId> reached = [.. HealthyPairs(Voters)];
        for (int i = 0; i < reached.Count; i++)
            reached.AddRange([.. all.Except(reached).Where(each => AreLinked(each, reached[i]))]);
        return reached.Contains(broker);
    }

    /// <summary>Whether the broker lacks the quorum, and no link works from either side to the other.</summary>
    internal bool IsSplitFromQuorum(BrokerId broker)
    {
        ILookup<bool, int> sides = Enumerable.Range(1, Brokers).ToLookup(id => IsWithQuorum(new BrokerId(id)));
        int crossing = Links.Count(link => sides[true].Contains(link.From) != sides[true].Contains(link.To));
        return !IsWithQuorum(broker) && crossing == 2 * sides[true].Count() * sides[false].Count();
    }

    /// <summary>
    /// Whether two of a partition's three replicas are a healthy majority. If resets cut them off from the quorum,
    /// nothing tells them from stopped brokers, so clients are not sent to them.
    /// </summary>
    internal bool IsAvailable(PartitionImage partition) => HealthyPairs(partition.Replicas)
        .Any(replica => IsWithQuorum(replica) || Links.All(link => link.Fault != LinkFault.Rejected));

    /// <summary>Whether the brokers of all healthy majorities can call each other, as transactions need.</summary>
    internal bool AreMajoritiesConnected(ClusterWorld world) => PartitionsOf(world).All(IsConnected);

    /// <summary>Whether the partition has a healthy majority that reaches the quorum.</summary>
    internal bool IsConnected(PartitionImage partition) => HealthyPairs(partition.Replicas).Any(IsWithQuorum);

    internal void Apply(ClusterWorld world)
    {
        world.Queue.Trace.Note(world.Queue.Now, "world", $"permanent faults: {this}");
        SimulatedNetwork network = world.Network;
        foreach ((int from, int to, LinkFault fault) in Links)
        {
            if (fault == LinkFault.Cut)
                network.Cut(new BrokerId(from), new BrokerId(to));
            else
                network.Block(new BrokerId(from), new BrokerId(to), rejects: fault == LinkFault.Rejected);
        }

        foreach (BrokerSeat seat in world.Seats.Where(_ => SlowFlush > TimeSpan.Zero))
            (seat.Pace.SlowUntil, seat.Pace.SlowFlush) = (long.MaxValue, SlowFlush.Ticks);

        BrokerSeat? victim = Victim == 0 ? null : world.Seat(new BrokerId(Victim));
        if (Fault == BrokerFault.Killed)
            victim!.Kill();
        else if (Fault == BrokerFault.PoweredOff)
            victim!.PowerOff();
        else if (Fault == BrokerFault.Paused)
            victim!.Life.PausedUntil = world.Queue.Now + LivenessTrial.LongestPause.Ticks;
        else if (Fault == BrokerFault.HungDisk)
            victim!.Pace.HungUntil = long.MaxValue;
    }

    private static IEnumerable<PartitionImage> PartitionsOf(ClusterWorld world) =>
        world.Metadata.Image.Topics.Values.SelectMany(topic => topic.Partitions);

    private static PermanentFaults DrawAny(EventQueue queue, int brokers)
    {
        // Alone, because a slow broker is recognized by comparing it with two peers that it reaches.
        if (queue.Chance(0.1))
        {
            BrokerFault slow = BrokerFault.SlowOutbound + queue.Random.Next(4);
            return new([], 1 + queue.Random.Next(brokers), slow) { Brokers = brokers };
        }

        double share = 0.1 * queue.Random.Next(0, 7);
        int kinds = queue.Random.Next(4);

        // One bit for each broker on the far side of a complete partition.
        int side = queue.Chance(0.3) ? queue.Random.Next(1, 1 << brokers) << 1 : 0;
        List<(int, int, LinkFault)> links = [];
        for (int from = 1; from <= brokers; from++)
        {
            for (int to = 1; to <= brokers; to++)
            {
                if (from != to && (side == 0 ? queue.Chance(share) : ((side >> from) & 1) != ((side >> to) & 1)))
                    links.Add((from, to, (LinkFault)(kinds < 3 ? kinds : queue.Random.Next(3))));
            }
        }

        var fault = (BrokerFault)(queue.Chance(0.4) ? 1 + queue.Random.Next(4) : 0);
        return new(links, 1 + queue.Random.Next(brokers), fault) { Brokers = brokers };
    }

    private IEnumerable<BrokerId> HealthyPairs(IReadOnlyList<BrokerId> members) => members.Where(
        one => IsHealthy(one) && members.Any(other => other != one && IsHealthy(other) && AreLinked(one, other)));
}
