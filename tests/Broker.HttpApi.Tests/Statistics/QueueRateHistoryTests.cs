using Broker.HttpApi.Statistics;

namespace Broker.HttpApi.Tests.Statistics;

public sealed class QueueRateHistoryTests
{
    private const long Day = 86_400_000;

    private static readonly QueueCounter Delivered = new(JobStep.Delivered, "jobs", "jobs");

    private QueueRateHistory _history = new(long.MaxValue);
    private long _time = Day;

    [Fact]
    public void A_leader_change_moves_the_rate_between_brokers()
    {
        Add(Report(1, 1_000_000), Report(2, 5_000_000));
        Add(Report(1, 1_000_100), Report(2, 5_000_000));
        Add(Report(1, 1_000_140), Report(2, 5_000_060));
        Add(Report(1, 1_000_140), Report(2, 5_000_160));
        Add(Report(1, 1_000_140), Report(2, 5_000_160));

        Assert.Equal([null, 10, 10, 10, 0], DeliveryRates());
        Assert.Equal(6_000_300, _history.TotalOf(Delivered));
    }

    [Fact]
    public void Counters_that_restart_give_neither_a_negative_rate_nor_a_spike()
    {
        Add(Report(1, 9000), Report(2, 9000));

        // The first broker has restarted a second ago, and the second has lost its replica and got it back.
        long restart = _time - 1000;
        Add(Report(1, 10, restart), Report(2, 90));
        Add(Report(1, 110, restart), Report(2, 90));

        Assert.Equal([null, 10, 10], DeliveryRates());
    }

    [Fact]
    public void A_silent_broker_leaves_a_gap_and_its_next_rate_covers_the_gap()
    {
        Add(Report(1, 0), Report(2, 0));
        Add(isComplete: false, Report(1, 0));
        Add(Report(1, 0), Report(2, 200));

        Assert.Equal([null, null, 10], DeliveryRates());
    }

    [Fact]
    public void A_topics_records_count_for_each_of_its_groups_unless_it_is_hidden()
    {
        Dictionary<QueueCounter, long> counters = new()
        {
            [new(JobStep.Published, "jobs")] = 10,
            [new(JobStep.Published, "secret")] = 20,
            [new(JobStep.Published, "unread")] = 40,
            [new(JobStep.Delivered, "secret", "audit")] = 50,
            [new(JobStep.Accepted, "jobs", "audit")] = 60,
        };
        _history.Add(7, [new(1, 0, 1000, counters)], isComplete: true, topic => topic switch
        {
            "jobs" => ["jobs", "audit"],
            "secret" => ["audit"],
            _ => [],
        });

        Assert.Equal([new RatePoint(7, 1, 0, 0)], _history.Read("jobs", long.MaxValue, _ => true));
        Assert.Equal([new RatePoint(7, 3, 5, 6)], _history.Read("audit", long.MaxValue, _ => true));
        Assert.Equal([new RatePoint(7, 1, 0, 6)], _history.Read("audit", long.MaxValue, topic => topic != "secret"));
        Assert.Empty(_history.Read("later", since: 8, _ => true));
    }

    [Theory]
    [InlineData(long.MaxValue, LagHistory.Capacity)]
    [InlineData(250, 2)]
    public void The_oldest_samples_are_dropped_at_the_limits(long maxBytes, int kept)
    {
        _history = new(maxBytes);
        for (int i = 0; i < LagHistory.Capacity + 10; i++)
            Add(Report(1, 10 * i));

        Assert.Equal(Enumerable.Repeat<double?>(1, kept), DeliveryRates());
    }

    private CounterReport Report(int broker, long delivered, long startedAt = 0) =>
        new(broker, startedAt, _time - startedAt, new Dictionary<QueueCounter, long> { [Delivered] = delivered });

    private void Add(params CounterReport[] reports) => Add(isComplete: true, reports);

    private void Add(bool isComplete, params CounterReport[] reports)
    {
        _history.Add(_time, reports, isComplete, topic => [topic]);
        _time += LagSampler.IntervalMs;
    }

    private double?[] DeliveryRates() => [.. _history.Read("jobs", 0, _ => true).Select(point => point.Delivered)];
}
