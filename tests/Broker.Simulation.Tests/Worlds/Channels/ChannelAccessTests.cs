using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Server.Exchanges.Services;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class ChannelAccessTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_revocation_ends_the_channels_that_hold_messages_and_loses_none(bool isDurable)
    {
        using var world = new RoutedWorld(hasAcls: true);
        ChannelClient getter = new(world, 0), consumer = new(world, 1);
        getter.Declare("q", isDurable);
        getter.Send("q", "a b");
        getter.Get("q");
        consumer.Do(channel => channel.SetPrefetch(1, isShared: false));
        consumer.Consume("q");
        consumer.Expect("b");

        AclBinding onlyDescribe = new("User:*", AclOperation.Describe, AclResourceType.Topic, "q");
        world.Run(getter.Id, () => getter.Host.AclService.CreateAsync(RoutedWorld.Caller, [onlyDescribe]));
        world.Until(() => getter.Events.Concat(consumer.Events).Count(each => each == "failed AccessRefused") == 2);
        Assert.Equal(ReplyCode.AccessRefused, Assert.Throws<ReplyException>(() => getter.Send("q", "c")).Code);
        getter.Close();
        consumer.Expect("b");
        Assert.Equal(1, getter.Count("q").Messages);
        consumer.Close();
    }

    [Fact]
    public void A_publisher_beyond_its_quota_pauses()
    {
        using var world = new RoutedWorld();
        ChannelClient client = new(world, 0);
        client.Declare("q", isDurable: false);
        world.Run(client.Id, () => client.Host.QuotaService.AlterAsync(
            RoutedWorld.Caller, new(ClientId: "test"), [(ClientQuota.ProducerByteRate, 1000)], validateOnly: false));
        client.Send("q", new string('x', 30_000));
        Assert.Equal((1, 0), client.Count("q"));
        Assert.True(client.Connection.Window.IsFull);
        world.Until(() => !client.Connection.Window.IsFull);
    }
}
