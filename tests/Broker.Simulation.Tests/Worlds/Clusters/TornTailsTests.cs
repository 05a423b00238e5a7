using Broker.Model;
using Broker.Raft;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

public sealed class TornTailsTests
{
    private static readonly PartitionId Id = new(new TopicId(new Guid(1, 2, 3, new byte[8])), 0);
    private static readonly BrokerId One = new(1);

    private readonly TornTails _tears;
    private long _now;

    public TornTailsTests() => _tears = new TornTails(() => _now);

    [Fact]
    public void A_replica_that_abstains_without_a_torn_segment_is_not_excused()
    {
        _tears.Torn(One, $"/data/topics/{Id}/1.index");
        _tears.Torn(new BrokerId(2), $"/data/topics/{Id}/1.log");
        Reply(abstains: true, thenSeconds: 10);
        Assert.False(_tears.Excuses(Id, One, life: 1));
    }

    [Fact]
    public void A_tear_excuses_only_a_leaderless_partition_until_its_repair_is_durable()
    {
        _tears.Torn(One, $"/data/topics/{Id}/1.log");
        Assert.True(_tears.Excuses(Id, One, life: 1));
        Reply(abstains: true, thenSeconds: 0);
        Assert.False(_tears.Excuses(Id, One, life: 1));

        Reply(abstains: false, thenSeconds: 10);
        Assert.False(_tears.Excuses(Id, One, life: 1));
        Assert.True(_tears.Excuses(Id, One, life: 2));
        Reply(abstains: false, thenSeconds: 10);
        Assert.False(_tears.Excuses(Id, One, life: 2));
    }

    private void Reply(bool abstains, int thenSeconds)
    {
        _tears.Sent(
            Id,
            new() { Kind = MessageKind.HeartbeatReply, From = One, To = new(2), Term = new(1), Abstains = abstains },
            life: 1);
        _now += TimeSpan.FromSeconds(thenSeconds).Ticks;
    }
}
