using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Disk;

public sealed class ByteThrottleTests
{
    [Fact]
    public void It_reports_how_long_it_has_been_delaying_its_caller()
    {
        var time = new FakeTimeProvider();
        var throttle = new ByteThrottle(1000, time);
        for (int i = 0; i < 4; i++)
        {
            throttle.Spent(10_000);
            time.Advance(throttle.Wait);
        }

        Assert.Equal(40, Math.Round(throttle.LimitedFor.TotalSeconds));
        time.Advance(2 * ByteThrottle.RetryGap);
        Assert.Equal(TimeSpan.Zero, throttle.LimitedFor);
    }

    [Fact]
    public void What_was_spent_is_earned_again_with_time_and_never_more_than_a_burst()
    {
        var time = new FakeTimeProvider();
        var pace = new ByteThrottle(1000, time);
        Assert.Equal(TimeSpan.Zero, pace.Wait);

        pace.Spent(600);
        Assert.True(pace.Wait > TimeSpan.FromMilliseconds(400));
        time.Advance(TimeSpan.FromMilliseconds(510));
        Assert.Equal(TimeSpan.Zero, pace.Wait);

        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(TimeSpan.Zero, pace.Wait);
        pace.Spent(101);
        Assert.True(pace.Wait > TimeSpan.Zero);
    }

    [Fact]
    public void The_highest_rate_is_no_limit()
    {
        var time = new FakeTimeProvider();
        var pace = new ByteThrottle(long.MaxValue, time);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(TimeSpan.Zero, pace.Wait);
    }

    [Fact]
    public void Another_rate_is_in_force_at_the_next_look()
    {
        var time = new FakeTimeProvider();
        var pace = new ByteThrottle(1000, time);
        pace.Spent(1100);
        Assert.True(pace.Wait > TimeSpan.FromMilliseconds(900));
        pace.BytesPerSecond = 100_000;
        Assert.True(pace.Wait < TimeSpan.FromMilliseconds(20));
        time.Advance(TimeSpan.FromMilliseconds(20));
        Assert.Equal(TimeSpan.Zero, pace.Wait);

        time.Advance(TimeSpan.FromHours(1));
        pace.BytesPerSecond = 1000;
        Assert.Equal(TimeSpan.Zero, pace.Wait);
        time.Advance(TimeSpan.FromMilliseconds(10));
        Assert.Equal(TimeSpan.Zero, pace.Wait);
        pace.Spent(101);
        Assert.True(pace.Wait > TimeSpan.Zero);
    }
}
