using Broker.Model;
using Broker.Server.Routing;
using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Reassignments that remove the leader while links between the target replicas are broken.</summary>
public sealed class MoveLinkTests
{
    /// <param name="target">The partition starts on brokers 1, 2 and 3, and broker 3 leads.</param>
    /// <param name="links">"4>2" means that broker 4 cannot dial broker 2.</param>
    [Theory]
    [InlineData("1 2 4", "4>2 3>1 1>4 1>2 5>1 2>5", false)]
    [InlineData("1 2", "1>2", false)]
    [InlineData("4 5", "4>5 5>4", false)]
    [InlineData("1 2 4", "1>2 1>4", true)]
    [InlineData("1 2 4 5", "1>2 2>4 4>5 5>1", false)]
    [InlineData("1 2 4 5", "1>2 1>4", true)]
    public void A_leader_leaves_only_if_the_target_can_elect_another(string target, string links, bool canElect)
    {
        using var routed = new RoutedWorld(brokers: 5);
        ClusterWorld world = routed.World;
        Destination topic = routed.Create("orders", isQueue: false);
        var ledger = new TopicLedger(topic.Name, topic.Id, replicas: 3, minInSync: 1);
        ledger.Grow(1);
        PartitionLedger partition = ledger.Partitions[0];
        BrokerId leader = new(3);
        foreach (string replicas in (string[])["3", "3 1 2"])
        {
            Move(replicas);
            routed.Until(() => IsOn(replicas) && routed.LeaderOf(topic) == leader);
        }

        routed.Produce(leader, topic, "before");
        foreach (BrokerId[] link in links.Split(' ').Select(Brokers))
            world.Network.Block(link[0], link[1], rejects: false);
        world.RunFor(TimeSpan.FromSeconds(5));
        Move(target);
        world.RunFor(TimeSpan.FromSeconds(10));

        routed.Produce(leader, topic, "during");
        Assert.Equal(canElect, IsOn(target));
        Assert.Equal(!canElect, IsReported());

        world.Network.MendAll();
        routed.Until(() => IsOn(target) && !IsReported());
        routed.Produce(leader, topic, "after");
        Assert.Equal(["before", "during", "after"], routed.ReadAll(leader, topic).Select(RoutedWorld.ValueOf));

        void Move(string replicas)
        {
            Task accepted = world.Workload.Move(partition, Brokers(replicas));
            routed.Until(() => accepted.IsCompleted);
        }

        bool IsReported() => world.Seat(leader).Node!.Host!.Health.Current()
            .Any(each => each.Message.Contains("target replicas reach each other", StringComparison.Ordinal));

        bool IsOn(string replicas) => world.Metadata.Image.FindPartition(partition.Id) is { Reassignment: null } image
            && image.Replicas.SequenceEqual(Brokers(replicas));
    }

    private static BrokerId[] Brokers(string ids) => [.. ids.Split(' ', '>').Select(id => new BrokerId(id[0] - '0'))];
}
