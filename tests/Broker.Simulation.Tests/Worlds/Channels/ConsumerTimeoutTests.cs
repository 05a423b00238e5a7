using Broker.Protocol.Admin;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

[Trait("Tier", "Default")]
public sealed class ConsumerTimeoutTests : IDisposable
{
    private const string Closed = "failed PreconditionFailed";

    private readonly RoutedWorld _world = new();
    private readonly ChannelClient _owner;
    private readonly ChannelClient _hung;

    public ConsumerTimeoutTests() => (_owner, _hung) = (new(_world, 0), new(_world, 1));

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData("native", false)]
    [InlineData("classic", false)]
    [InlineData("classic", true)]
    [InlineData("quorum", false)]
    [InlineData("transient", false)]
    public void A_hung_consumer_loses_its_messages_after_30_minutes(string type, bool gets)
    {
        Create(type);
        Hang(gets);
        _owner.Consume("q");
        Skip(minutes: 29);
        Assert.Empty(_hung.Events);

        Skip(minutes: 1);
        Assert.Equal([Closed], _hung.Events);
        _hung.Close();
        _owner.Expect("a*");
    }

    [Theory]
    [InlineData("classic")]
    [InlineData("transient")]
    public void A_policy_changes_the_timeout_of_a_running_consumer(string type)
    {
        Create(type);
        Hang();
        _owner.SetPolicy("q", "'consumer-timeout':7200000");
        Skip(minutes: 60);
        Assert.Empty(_hung.Events);

        _owner.SetPolicy("q", null);
        Skip(minutes: 0);
        Assert.Equal([Closed], _hung.Events);
    }

    [Fact]
    public void A_timeout_of_zero_is_no_limit()
    {
        Create("native");
        var configs = new QueuePolicies { ConsumerTimeoutMs = 0 }.ToConfigs();
        _world.Finish(_world.Start(_owner.Id, QueueOperations.Configure, new("q", configs)));
        Hang();
        Skip(minutes: 600);
        Assert.Empty(_hung.Events);
    }

    private void Create(string type)
    {
        if (type == "native")
            _world.Create("q");
        else if (type == "transient")
            _owner.Declare("q", isDurable: false);
        else
            _owner.Declare("q", isDurable: true, ("x-queue-type", type));
    }

    private void Hang(bool gets = false)
    {
        _hung.Send("q", "a");
        if (gets)
            Assert.NotNull(_hung.Get("q"));
        else
            _hung.Consume("q");
        _world.World.RunFor(TimeSpan.FromSeconds(3));
    }

    private void Skip(int minutes)
    {
        _hung.Host.Consumers.Stalls.AddTime(TimeSpan.FromMinutes(minutes));
        _world.World.RunFor(TimeSpan.FromSeconds(3));
    }
}
