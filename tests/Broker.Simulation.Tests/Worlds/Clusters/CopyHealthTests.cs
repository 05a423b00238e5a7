using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Routing;
using Broker.Server.Services;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>The times are simulated, so they are exact.</summary>
[Trait("Tier", "Default")]
public sealed class CopyHealthTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_without_requests_is_reported_until_it_is_cancelled(bool isCheckedEarlier)
    {
        using RoutedWorld world = new();
        Destination topic = world.Create("t");
        BrokerId leader = world.LeaderOf(topic);
        var services = world.World.Seat(leader).Node!.Services!;
        Change(CopySteps.Begin(topic.Id));

        world.World.RunFor(CopyService.StallTimeout / 2);
        Assert.False(isCheckedEarlier && IsStalled());
        world.World.RunFor(CopyService.StallTimeout / 2);
        Assert.True(IsStalled());

        Change(CopySteps.Cancel(topic.Id));
        world.Until(() => !IsStalled());

        bool IsStalled() => services.Health.Current().Any(each => each.Kind == "topic_copy_stalled");

        void Change(ChangeTopicCopy step) => world.Run(leader, () =>
            ((ControllerClient)services.Controller).ChangeAsync([step], TimeSpan.FromSeconds(10), default));
    }
}
