using Broker.Server.Monitoring;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

public sealed class ExchangeTrafficTests
{
    [Fact]
    public void Only_the_last_complete_window_is_reported_and_kept()
    {
        FakeTimeProvider time = new();
        ExchangeTraffic traffic = new(time);
        traffic.Count("/", "x", copies: 3);
        traffic.Count("/", "x", copies: 0);
        traffic.Count("v", "x", copies: 1);
        Assert.Empty(traffic.Read());

        time.Advance(TimeSpan.FromSeconds(5));
        traffic.Count("/", "y", copies: 1);
        Assert.Equal(
            [new(0.4, 0.6, 0.2), new(0.2, 0.2, 0)], traffic.Read().Select(each => ExchangeTraffic.RatesOf([each])));

        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(traffic.Read());
    }

    [Fact]
    public void A_publisher_that_is_preempted_holds_up_no_other_and_is_still_counted()
    {
        PreemptingClock time = new();
        ExchangeTraffic traffic = new(time);
        time.Meanwhile = () =>
        {
            time.Seconds = 5;
            Thread other = new(() => traffic.Count("/", "x", copies: 1)) { IsBackground = true };
            other.Start();
            Assert.True(other.Join(TimeSpan.FromSeconds(30)), "The other publisher is blocked.");
        };
        traffic.Count("/", "x", copies: 1);

        time.Seconds = 10;
        Assert.Equal(2, Assert.Single(traffic.Read()).Published);
    }

    private sealed class PreemptingClock : TimeProvider
    {
        public long Seconds { get; set; }

        /// <summary>Runs once, after the next caller has read the clock.</summary>
        public Action? Meanwhile { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp()
        {
            (long now, Action? action) = (Seconds, Meanwhile);
            Meanwhile = null;
            action?.Invoke();
            return now;
        }
    }
}
