using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Scheduling;

public sealed class TickersTests
{
    /// <param name="steps">The clock runs all callbacks of one step at its end.</param>
    [Theory]
    [InlineData(3, 1000, 1000, 1000)]
    [InlineData(3, 1400, 600, 1000)]
    [InlineData(1, 60_000)]
    [InlineData(3, 1000, 60_000, 1000)]
    [InlineData(2, 60_900, 100, 1000)]
    public void A_burst_of_callbacks_is_one_tick(int expected, params int[] steps)
    {
        var time = new FakeTimeProvider();
        int ticks = 0;
        using ITimer ticker = time.CreateTicker(() => ticks++, TimeSpan.FromSeconds(1));

        foreach (int milliseconds in steps)
            time.Advance(TimeSpan.FromMilliseconds(milliseconds));

        Assert.Equal(expected, ticks);
    }
}
