using Broker.Server.Monitoring;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

public sealed class TrafficHistoryTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(TrafficHistory.IntervalMs);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_completed_interval_reports_rates_and_quantiles()
    {
        var history = new TrafficHistory(_time);
        for (int ms = 1; ms <= 100; ms++)
            history.Produced(1000, 4, TimeSpan.FromMilliseconds(ms));
        history.Fetched(600);
        Assert.Empty(history.Read());

        _time.Advance(Interval);
        TrafficSample sample = Assert.Single(history.Read());
        Assert.Equal((200, 50_000, 300), (sample.RecordsPerSecond, sample.BytesInPerSecond, sample.BytesOutPerSecond));
        Assert.InRange(sample.ProduceP50Ms!.Value, 50, 50 * 1.19);
        Assert.InRange(sample.ProduceP99Ms!.Value, 99, 99 * 1.19);
    }

    [Fact]
    public void Old_intervals_do_not_reappear_when_the_ring_wraps()
    {
        var history = new TrafficHistory(_time);
        history.Produced(1, 1, TimeSpan.FromDays(1));
        _time.Advance(Interval * (TrafficHistory.Capacity + 10));

        Assert.Equal(TrafficHistory.Capacity, history.Read().Count);
        Assert.All(history.Read(), sample => Assert.Equal(new(sample.Time, 0, 0, 0, null, null), sample));
    }
}
