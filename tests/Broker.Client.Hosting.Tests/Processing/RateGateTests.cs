using Broker.Client.Hosting.Processing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Client.Hosting.Tests.Processing;

public sealed class RateGateTests
{
    [Theory]
    [InlineData(0.5)]
    [InlineData(40)]
    [InlineData(5000)]
    public void The_rate_holds_after_an_idle_hour_and_with_coarse_timers(double rate)
    {
        FakeTimeProvider clock = new();
        RateGate gate = new(rate, clock);
        clock.Advance(TimeSpan.FromHours(1));
        int passed = 0;
        Task next = gate.WaitAsync(Scenario.Token);
        for (int tick = 0; tick < 1000; tick++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(10));
            for (; next.IsCompleted; passed++)
                next = gate.WaitAsync(Scenario.Token);
        }

        Assert.InRange(passed, rate * 10, (rate * 10.03) + 1);
    }
}
