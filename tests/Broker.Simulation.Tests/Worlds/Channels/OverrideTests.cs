using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>A config overrides a declared queue's arguments, in what the engine does and in what tools show.</summary>
[Trait("Tier", "Default")]
public sealed class OverrideTests : IDisposable
{
    private const string Overflow = "broker.backlog.overflow";

    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _client;

    public OverrideTests() => _client = new(_world, 1);

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData("x-max-length", "drop-head", "reject", "a b", "reject-publish")]
    [InlineData("x-max-length-bytes", "drop-head", "reject", "a b", "reject-publish")]
    [InlineData("x-max-length", "reject-publish", "drop-oldest", "c d", "drop-head")]
    [InlineData("x-max-length-bytes", "reject-publish", "drop-oldest", "c d", "drop-head")]
    public void The_overflow_config_decides_at_either_limit(
        string limit, string argument, string config, string kept, string shown)
    {
        _client.Declare("q", true, (limit, 2), ("x-overflow", argument));
        Configure(Overflow, new QueuePolicies { Overflow = config }.ToConfigs()[Overflow]);
        _client.Do(channel => channel.SelectConfirms());
        foreach ((int index, string body) in "a b c d".Split(' ').Index())
        {
            _client.Send("q", body);
            _world.Until(() => _client.Confirmed.Count > index);
        }

        Assert.Equal(config == "reject" ? 2 : 4, _client.Confirmed.Values.Count(isAck => isAck));
        Assert.Equal(kept, _client.Drain("q"));
        Assert.Equal($"{shown} config", Shown("overflow"));
    }

    [Theory]
    [InlineData(true, "drop-head argument")]
    [InlineData(false, "reject-publish config")]
    public void Deleting_the_overflow_config_returns_to_the_argument_unless_an_old_client_means_reject(
        bool isNew, string shown)
    {
        _client.Declare("q", true, ("x-max-length", 2), ("x-overflow", "drop-head"));
        Configure(Overflow, "reject");

        Configure(Overflow, null, isNew);

        Assert.Equal(shown, Shown("overflow"));
    }

    [Fact]
    public void A_byte_limit_that_a_config_makes_reject_holds_unconfirmed_messages_back_in_order()
    {
        _client.Declare("q", true, ("x-max-length-bytes", 3));
        Configure(Overflow, "reject");
        _client.Send("q", "aa bb c oversized d");
        _world.Until(() => _client.Connection.Window.BlockedReason is not null);

        _client.Consume("q", noAck: true);

        _client.Expect("aa bb c oversized d");
    }

    [Fact]
    public void A_publisher_with_confirms_learns_that_its_message_exceeds_the_whole_limit()
    {
        _client.Declare("q", true, ("x-max-length-bytes", 3));
        Configure(Overflow, "reject");
        _client.Do(channel => channel.SelectConfirms());
        _client.Send("q", "oversized");
        _world.Until(() => _client.Confirmed.Count == 1);

        Assert.False(_client.Confirmed.Values.Single());
    }

    [Theory]
    [InlineData("0", "-1")]
    [InlineData("600000", "600000")]
    [InlineData(null, "-1")]
    public void A_config_replaces_a_TTL_of_zero(string? ttl, string shown)
    {
        _client.Declare("q", true, ("x-message-ttl", 0));
        Configure("share.record.ttl.ms", ttl);
        _client.Send("q", "a");
        _world.World.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal("a", _client.Drain("q"));
        Assert.Equal($"{shown} config", Shown("message-ttl"));
    }

    [Fact]
    public void A_protected_queue_keeps_an_expired_message_that_only_returns_to_it()
    {
        _client.Declare("q", true, ("x-message-ttl", 10), ("x-dead-letter-exchange", "amq.fanout"));
        _client.Declare("dead", isDurable: true);
        _client.BindFanout("q");
        _world.Finish(_world.Start(_client.Id, ProtectionOperations.Add, new(new Protection("q"))));
        _client.Send("q", "a");
        _world.Until(() => _client.Warns("dead_letters_blocked"));

        _client.BindFanout("dead");
        _client.Consume("dead");

        _client.Expect("a");
    }

    private void Configure(string key, string? value, bool isNew = true) => _world.Finish(_world.Start(
        _client.Id, QueueOperations.Configure, new("q", new Dictionary<string, string?> { [key] = value }, isNew)));

    private string Shown(string name)
    {
        EffectiveSetting setting = _world.Finish(_world.Start(_client.Id, ExchangeOperations.List, new()))
            .Queues.Single(each => each.Name == "q").Settings!.Single(each => each.Name == name);
        return $"{setting.Value} {setting.Source}";
    }
}
