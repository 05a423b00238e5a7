using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class PolicyTests : IDisposable
{
    private const string ToDead = "'dead-letter-exchange':'','dead-letter-routing-key':'dead'";

    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _owner;
    private readonly ChannelClient _client;

    public PolicyTests() => (_owner, _client) = (new(_world, 0), new(_world, 1));

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(true, "'max-length':1", "a b", "c")]
    [InlineData(false, "'max-length':1", "a b", "c")]
    [InlineData(true, "'max-length-bytes':2", "a", "b c")]
    [InlineData(true, "'message-ttl':100", "a b c", "")]
    [InlineData(false, "'message-ttl':100", "a b c", "")]
    [InlineData(true, "'max-length':1,'overflow':'reject-publish'", "", "a b c")]
    public void A_new_policy_applies_to_the_messages_that_wait(bool isDurable, string limit, string dead, string kept)
    {
        _owner.Declare("dead", isDurable: true);
        _owner.Declare("q", isDurable);
        _client.Send("q", "a b c");
        Assert.Equal(3, _client.Count("q").Messages);

        _client.SetPolicy("^q$", $"{limit},{ToDead}");
        _world.World.RunFor(TimeSpan.FromSeconds(35));

        Assert.Equal(dead, _client.Drain("dead"));
        Assert.Equal(kept, _client.Drain("q"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_later_queue_has_the_policy_until_that_is_deleted(bool isDurable)
    {
        _client.SetPolicy("^q$", "'max-length':1,'overflow':'reject-publish'");
        _owner.Declare("q", isDurable);
        _client.Do(channel => channel.SelectConfirms());
        Array.ForEach(["a", "b"], Confirm);
        _owner.SetPolicy("", null);
        Confirm("c");

        Assert.Equal([true, false, true], _client.Confirmed.Values);
        Assert.Equal("a c", _client.Drain("q"));

        void Confirm(string body)
        {
            int before = _client.Confirmed.Count;
            _client.Send("q", body);
            _world.Until(() => _client.Confirmed.Count > before);
        }
    }

    [Fact]
    public void Dead_letters_that_wait_follow_a_changed_exchange()
    {
        const string Expires = "'message-ttl':10,'dead-letter-strategy':'at-least-once'";
        _owner.Declare("dead", isDurable: true);
        _owner.BindFanout("dead");
        _owner.Declare("q", true, ("x-queue-type", "quorum"));
        _client.SetPolicy("^q$", $"{Expires},'dead-letter-exchange':'amq.direct'");
        _client.Send("q", "a");
        _world.Until(() => _client.Warns("dead_letters_blocked"));

        _client.SetPolicy("^q$", $"{Expires},'dead-letter-exchange':'amq.fanout'");
        _client.Consume("dead");

        _client.Expect("a");
    }

    [Fact]
    public void A_queue_shows_the_source_of_each_setting()
    {
        _owner.Declare("q", true, ("x-max-length", 5), ("x-message-ttl", 9000));
        _client.SetPolicy("q", "'max-length':7,'message-ttl':8000");
        Dictionary<string, string?> configs = new() { ["share.consumer.timeout.ms"] = "60000" };
        _world.Finish(_world.Start(_client.Id, QueueOperations.Configure, new("q", configs)));

        TopologyDefinitions all = _world.Finish(_world.Start(_client.Id, ExchangeOperations.List, new()));

        Assert.Equal(
            ["consumer-timeout=60000 config", "max-length=5 argument", "message-ttl=8000 policy"],
            all.Queues.Single().Settings!.Select(each => $"{each.Name}={each.Value} {each.Source}"));
    }
}
