using Broker.Metadata.Fields;
using Broker.Protocol.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>Messages whose headers fit into no frame, as other protocols can write them.</summary>
[Trait("Tier", "Default")]
public sealed class LargeHeaderTests : IDisposable
{
    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _client;

    public LargeHeaderTests() => _client = new(_world, 0);

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_consumer_gets_the_later_messages_and_health_reports_the_one_that_stays(bool noAck)
    {
        Fill(("x-queue-type", "quorum"), ("x-delivery-limit", 0));

        _client.Consume("q", noAck);
        _world.World.RunFor(TimeSpan.FromSeconds(90));
        _client.Send("q", "c");

        _client.Expect("a b c");
        Assert.Empty(_client.Events);
        Assert.True(_client.Warns("queue_looping"));
        if (!noAck)
            _client.Do(channel => channel.Ack(3, multiple: true));
        _client.Close(ConsumerEnd.Lost);
        Assert.Equal(1, _client.Count("q").Messages);
    }

    [Fact]
    public void A_get_passes_such_a_message()
    {
        Fill();

        Assert.Equal("a b", _client.Drain("q"));

        _world.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(1, _client.Count("q").Messages);
    }

    [Fact]
    public void Such_a_message_reaches_a_dead_letter_topic_at_the_delivery_limit()
    {
        _client.Declare("dead", isDurable: true);
        Fill(("x-queue-type", "quorum"), ("x-delivery-limit", 1));
        _world.Finish(_world.Start(_client.Id, QueueOperations.Configure, new(
            "q", new Dictionary<string, string?> { ["errors.deadletterqueue.topic.name"] = "dead" })));

        _client.Consume("q");
        _world.World.RunFor(TimeSpan.FromSeconds(30));

        _client.Expect("a b");
        Assert.Equal(1, _client.Count("dead").Messages);
    }

    private void Fill(params (string, object)[] arguments)
    {
        _client.Declare("q", isDurable: true, arguments);
        _client.Send("q", "a");
        _client.Send("q", "large", new() { Headers = FieldTable.Of(("h", FieldValue.Of(new string('x', 140_000)))) });
        _client.Send("q", "b");
        _world.World.RunFor(TimeSpan.FromSeconds(1));
    }
}
