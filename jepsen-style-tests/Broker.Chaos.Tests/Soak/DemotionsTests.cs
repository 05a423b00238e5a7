using Broker.Chaos.Harness.Soak;
using Broker.Chaos.Reports;
using Xunit;

namespace Broker.Chaos.Tests.Soak;

public sealed class DemotionsTests
{
    [Fact]
    public void Missing_metrics_fail_the_check() => Assert.Equal(2, new Demotions(() => default).Check([]).Count);

    [Theory]
    [InlineData("pause", 2, 115, 0)]
    [InlineData("pause", 2, 90, 1)]
    [InlineData("pause", 2, 150, 1)]
    [InlineData("pause", 3, 115, 1)]
    [InlineData("restart", 2, 115, 1)]
    public void Only_a_recent_fault_that_slows_the_broker_explains_a_demotion(
        string fault, int broker, int second, int failures)
    {
        Demotions demotions = new(() => TimeSpan.FromSeconds(second));
        demotions.Observe(1, 10, Demotions.Metrics[1], 0);
        demotions.Observe(broker, 20, Demotions.Metrics[0], 1);
        second += 1000;
        demotions.Observe(broker, 20, Demotions.Metrics[0], 1);

        FaultWindow window = new(fault, "broker 2 (any)", "", 100_000_000_000, 108_000_000_000, TimeSpan.Zero);
        Assert.Equal(failures, demotions.Check([window]).Count);
    }
}
