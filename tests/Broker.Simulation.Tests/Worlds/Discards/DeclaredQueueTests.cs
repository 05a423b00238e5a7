using Broker.Model;
using Broker.Server.Discarding;
using Broker.Simulation.Tests.Worlds.Channels;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Discards;

public sealed class DeclaredQueueTests : IDisposable
{
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(30);

    private readonly RoutedWorld _world = new(new ClusterWorld(
        1, new() { Brokers = 5, HasNemesis = false, HasClients = false, Settings = ["default.replication.factor=5"] }));

    [Fact]
    public void An_unroutable_dead_letter_is_discarded_only_by_current_bindings()
    {
        ChannelClient client = new(_world, 4);
        client.Declare("q", true, ("x-message-ttl", 10_000), ("x-dead-letter-exchange", "amq.fanout"));
        client.Send("q", "a");
        _world.World.Network.ResetChance = 0;
        BrokerId[] voters = [new(1), new(2)];
        Array.ForEach(voters, id => _world.World.Seat(id).Kill());
        _world.World.RunFor(Outage);
        Assert.Equal(0, Counted(DiscardReason.Unroutable));

        Array.ForEach(voters, id => _world.World.Seat(id).Start());
        _world.World.RunFor(Outage);
        Assert.Equal(1, Counted(DiscardReason.Unroutable));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_messages_of_an_expired_queue_are_counted(bool isDurable)
    {
        ChannelClient client = new(_world, 4);
        client.Declare("q", isDurable, ("x-expires", 5000));
        client.Send("q", "a");
        client.Send("q", "b");
        _world.World.RunFor(Outage);
        Assert.Equal(2, Counted(DiscardReason.UnusedQueue));
    }

    public void Dispose() => _world.Dispose();

    private long Counted(DiscardReason reason) =>
        _world.World.Seats.Sum(seat => seat.Node?.Replicas?.Discards.Gate.Log.TotalOf(reason) ?? 0);
}
