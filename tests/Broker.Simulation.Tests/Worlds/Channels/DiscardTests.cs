using Broker.Metadata;
using Broker.Server.Queues.Messaging;
using Broker.Server.Services.Configs;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>Each discarded message is counted once, and health warns unless a rule asked for it.</summary>
[Trait("Tier", "Default")]
public sealed class DiscardTests : IDisposable
{
    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _client;

    public DiscardTests() => _client = new(_world, 0);

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Overflow_is_counted_unless_a_confirm_reports_it(bool isDurable)
    {
        _client.Declare("q", isDurable, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        Fill("q");
        _client.Send("q", "b c");
        Expect("queue_overflow=2", warns: false);

        _client.Do(channel => channel.SelectConfirms());
        _client.Send("q", "d");
        _world.Until(() => _client.Confirmed.Count == 1);
        Expect("queue_overflow=2", warns: false);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Overflow_that_its_dead_letter_queue_refuses_is_a_loss(bool isDurable)
    {
        _client.Declare("dead", true, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        _client.Declare(
            "q", isDurable, ("x-max-length", 1), ("x-overflow", "reject-publish-dlx"), ("x-dead-letter-exchange", ""),
            ("x-dead-letter-routing-key", "dead"));
        Fill("q");
        _client.Send("q", "b");
        _world.Until(() => _client.Count("dead").Messages == 1);
        Expect("", warns: false);

        _client.Send("q", "c d");
        Expect("queue_overflow=2", warns: true);
    }

    [Theory]
    [InlineData("amq.direct", false)]
    [InlineData("missing", true)]
    public void An_unrouted_dead_letter_is_a_loss_if_its_exchange_is_missing(string exchange, bool warns)
    {
        _client.Declare("q", true, ("x-dead-letter-exchange", exchange));
        Fill("q");
        ulong tag = _client.Get("q")!.DeliveryTag;
        _client.Do(channel => channel.Nack(tag, multiple: false, requeue: false));
        Expect("queue_unroutable=1", warns);
    }

    [Fact]
    public void Messages_that_are_refused_after_their_publisher_has_left_are_a_loss()
    {
        _world.Create("q", configs: [new(QueueConfigs.MaxBacklogRecords, "1")]);
        Fill("q");
        _client.Send("q", new string('x', 3000));
        Assert.False(_client.Run(() => _client.Channel.CloseAsync(ConsumerEnd.Lost)));
        Expect("", warns: false);

        ConfigResource smaller =
            new(ConfigResource.Topic, "q", ReplacesAll: false, [new("max.message.bytes", ConfigOperation.Set, "2000")]);
        ConfigAlteration configs = _world.World.Seat(_client.Id).Node!.Services!.ConfigAlteration;
        _world.Run(_client.Id, () => configs.AlterAsync(RoutedWorld.Caller, [smaller], validateOnly: false));
        Expect("queue_refused=1", warns: true);
    }

    private void Fill(string queue)
    {
        _client.Send(queue, "a");
        _world.Until(() => _client.Count(queue).Messages == 1);
    }

    private void Expect(string totals, bool warns)
    {
        _world.World.RunFor(TimeSpan.FromSeconds(3));
        Assert.Equal((totals, warns), (_client.Discarded(), _client.Warns("queue_discards")));
    }
}
