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
        Assert.Equal([new(0.4, 0.6, 0.2), new(0.2, 0.2, 0)], traffic.Read().Select(each => each.ToRates()));

        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(traffic.Read());
    }
}
