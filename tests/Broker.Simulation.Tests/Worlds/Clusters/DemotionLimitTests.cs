using Broker.Model;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class DemotionLimitTests
{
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
}
