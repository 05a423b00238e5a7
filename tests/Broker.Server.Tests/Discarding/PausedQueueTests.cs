using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;
using Broker.Server.Tests.Queues;
using Xunit;

namespace Broker.Server.Tests.Discarding;

public sealed class PausedQueueTests
{
    private static readonly DeliveryWindow Expired = DeliveryWindow.Always with { ExpiresAt = 0 };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Expired_jobs_are_withheld_until_the_current_ttl_decides(bool isRaised)
    {
        long expiredBelow = 6;
        var bench = new MachineBench(new() { TtlMs = 1 }, isQueue: true)
        {
            End = 8,
            WindowOf = offset => offset < expiredBelow ? Expired : DeliveryWindow.Always,
        };
        bench.Machine.PauseDiscards(true);
        Assert.Equal(2, bench.Fetch("a", 10).Count);
        Assert.True(bench.Machine.Expire(new(0, 6, Expired)));
        Assert.Null(bench.Machine.Failures.TakeDiscarded());
        Assert.Equal(DeliveryMachine.PauseRetryMs, bench.Machine.UntilDue);

        expiredBelow = isRaised ? 0 : 6;
        Assert.True(bench.Machine.PauseDiscards(false));
        Assert.Equal(6 - expiredBelow, bench.Fetch("a", 10).Count);
        Assert.Equal(expiredBelow, bench.Machine.Failures.TakeDiscarded()?[(DeliveryEvent.Expired, true)] ?? 0);
    }

    [Fact]
    public void A_fetch_does_not_expire_jobs_by_the_ttl_with_which_it_began()
    {
        var bench = new MachineBench(new() { TtlMs = 1 }) { End = 4 };
        var fetch = new Acquisition("a");
        bench.Machine.Begin(fetch, 10, false, ["a"], 4);
        bench.Machine.Configure(new QueueRules(), isQueue: false);
        bench.Machine.Offer(new(0, 4, 1), [new(0, 4, Expired)], fetch);

        bench.Machine.PauseDiscards(false);
        Assert.Equal(4, bench.Fetch("a", 10).Count);
    }

    [Fact]
    public void The_delivery_limit_still_moves_jobs_to_a_dead_letter_topic()
    {
        var bench = new MachineBench(new() { DeliveryCountLimit = 1, DeadLetterTopic = "dead" }) { End = 4 };
        bench.Machine.PauseDiscards(true);
        bench.Acknowledge(bench.Fetch("a", 10), AcknowledgeType.Release);
        Assert.Equal(4, bench.Machine.DeadLetters.Length);
    }
}
