using Broker.Protocol.Admin;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class TransientReleaseTests : IDisposable
{
    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _client;

    public TransientReleaseTests()
    {
        _client = new(_world, 0);
        _client.Declare("work", isDurable: false);
        _client.Send("work", "a b");
        _client.Consume("work");
        _world.World.RunFor(TimeSpan.FromSeconds(70));
    }

    public void Dispose() => _world.Dispose();

    [Fact]
    public void A_release_by_name_takes_the_jobs_of_a_transient_queue() => Assert.Equal(new(1, 2), Release("work"));

    [Fact]
    public void A_release_tells_a_transient_queue_from_the_replicated_one_with_its_name()
    {
        Destination namesake = _world.Create("work");

        Assert.Equal(new(0, 0), Release(namesake.Name));
        Assert.Equal(new(1, 2), Release($"transient:{_client.Find("work")!.Id}"));
    }

    private ReleaseJobsResponse Release(string queue) =>
        _world.Finish(_world.Start(_world.World.Seats[1].Id, QueueOperations.Release, new(queue, 60_000)));
}
