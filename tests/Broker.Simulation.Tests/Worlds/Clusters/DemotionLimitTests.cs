using Broker.Model;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class DemotionLimitTests
{
    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void A_short_network_partition_demotes_no_broker(int brokers, int minority)
    {
        // After 3 s, busy connections stay silent until they time out, while new and idle ones already work.
        for (int cutMs = 2900; cutMs <= 3700; cutMs += 100)
        {
            var world = new ClusterWorld(cutMs, WorldOptions.Liveness with { HasNemesis = false, Brokers = brokers });
            try
            {
                world.StartAll();
                Assert.True(world.RunUntil(world.Options.Recovery, world.AllReady));
                world.RunFor(TimeSpan.FromMilliseconds(world.Queue.Draw(3000, 4000)));
                Split(world, minority);
                world.RunFor(TimeSpan.FromMilliseconds(cutMs));
                world.Network.MendAllWithBackoff();

                for (int second = 0; second < 10; second++)
                {
                    world.RunFor(TimeSpan.FromSeconds(1));
                    Assert.Empty(world.Seats.Where(SlowFaults.IsDemoted).Select(seat => $"{seat.Name}, {cutMs} ms"));
                }

                Assert.Null(world.Findings.First);
            }
            finally
            {
                world.End();
            }
        }
    }

    [Fact]
    public void Brokers_recover_even_if_all_of_them_were_demoted()
    {
        var world = new ClusterWorld(4, WorldOptions.Liveness with { HasNemesis = false, Brokers = 4 });
        try
        {
            world.StartAll();
            Assert.True(world.RunUntil(world.Options.Recovery, world.AllReady));

            // After the first time, every broker has its witnesses on the other side, so all decide together.
            DelayLinksBetweenHalves();
            world.RunFor(TimeSpan.FromSeconds(30));
            DelayLinksBetweenHalves();
            Assert.All(world.Seats, seat => Assert.True(SlowFaults.IsDemoted(seat)));

            world.RunFor(TimeSpan.FromSeconds(40));

            Assert.Empty(world.Seats.Where(SlowFaults.IsDemoted).Select(seat => seat.Name));
            Assert.Null(world.Findings.First);
        }
        finally
        {
            world.End();
        }

        void DelayLinksBetweenHalves()
        {
            for (int cut = 0; cut < 20; cut++)
            {
                Split(world, 2);
                world.RunFor(TimeSpan.FromMilliseconds(650));
                world.Network.MendAll();
                world.RunFor(TimeSpan.FromMilliseconds(50));
            }
        }
    }

    [Fact]
    public void The_second_slow_broker_of_four_is_not_demoted()
    {
        var world = new ClusterWorld(4, WorldOptions.Liveness with { HasNemesis = false, Brokers = 4 });
        try
        {
            world.StartAll();
            Assert.True(world.RunUntil(world.Options.Recovery, world.AllReady));
            var slow = new SlowFaults(world);
            _ = world.Workload.Add("test").Begin(() => slow.StartLoadAsync(partitions: 1));
            world.RunFor(TimeSpan.FromSeconds(3));
            BrokerId first = Leader();
            slow.Apply(first, BrokerFault.SlowOutbound);
            world.RunFor(TimeSpan.FromSeconds(25));
            Assert.Equal([first], Demoted());
            Assert.NotEqual(first, Leader());

            slow.Apply(Leader(), BrokerFault.SlowOutbound);
            world.RunFor(TimeSpan.FromSeconds(30));

            Assert.Null(world.Findings.First);
            Assert.Equal([first], Demoted());
        }
        finally
        {
            world.End();
        }

        BrokerId Leader() => world.Metadata.Image.FindTopic(SlowFaults.Topic)!.Partitions[0].Leader;

        BrokerId[] Demoted() => [.. world.Seats.Where(SlowFaults.IsDemoted).Select(seat => seat.Id)];
    }

    /// <summary>Cuts the brokers up to this id off from the others.</summary>
    private static void Split(ClusterWorld world, int last)
    {
        foreach (BrokerSeat one in world.Seats)
        {
            foreach (BrokerSeat other in world.Seats.Where(each => (each.Id.Value <= last) != (one.Id.Value <= last)))
                world.Network.Cut(one.Id, other.Id);
        }
    }
}
