using Broker.Server.Timing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Timing;

public sealed class ClusterClockTests
{
    private readonly FakeTimeProvider _correct = new();

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public void A_jump_has_no_effect_before_it_is_detected(int days)
    {
        var system = new JumpingClock(_correct);
        var clock = new ClusterClock(system);
        system.DaysAhead = days;
        _correct.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal((_correct.GetUtcNow(), _correct.ExpiryNow()), (clock.GetUtcNow(), clock.ExpiryNow()));
    }

    [Fact]
    public void Timestamps_take_the_end_of_a_range_and_expiry_its_start()
    {
        var clock = new ClusterClock(_correct);
        clock.Update(new ClockOffset(TimeSpan.FromDays(-1), TimeSpan.FromDays(2)), clock.Uptime);

        Assert.Equal(_correct.GetUtcNow().AddDays(2), clock.GetUtcNow());
        Assert.Equal(_correct.GetUtcNow().AddDays(-1).ToUnixTimeMilliseconds(), clock.ExpiryNow());
    }

    [Fact]
    public void Expiry_does_not_follow_a_jump_of_the_monotonic_clock()
    {
        var clock = new ClusterClock(_correct);
        _correct.Advance(TimeSpan.FromDays(30));

        Assert.Equal(_correct.Start + ClusterClock.MaxUnchecked, clock.Earliest);
    }
}
