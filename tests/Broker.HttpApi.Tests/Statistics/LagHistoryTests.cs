using Broker.HttpApi.Statistics;

namespace Broker.HttpApi.Tests.Statistics;

public sealed class LagHistoryTests
{
    [Fact]
    public void A_total_leaves_out_hidden_topics_and_is_unknown_rather_than_too_low()
    {
        var history = new LagHistory(1 << 20);
        history.Add(0, []);
        history.Add(1, [new("g", false, "a", 1), new("g", false, "b", 20), new("g", true, "a", 300)]);
        history.Add(2, [new("g", false, "a", 2), new("g", false, "b", null)]);
        history.Add(3, []);

        Assert.Equal([new(1, 21), new(2, null), new(3, null)], history.Read("g", false, _ => true));
        Assert.Equal([new(1, 1), new(2, 2), new(3, null)], history.Read("g", false, topic => topic == "a"));
        Assert.Empty(history.Read("g", false, _ => false));
    }

    [Fact]
    public void Old_samples_and_absent_groups_are_forgotten()
    {
        var history = new LagHistory(1 << 20);
        history.Add(0, [new("gone", false, "t", 5)]);
        for (int time = 1; time <= LagHistory.Capacity + 5; time++)
            history.Add(time, [new("g", false, "t", time)]);

        Assert.Empty(history.Read("gone", false, _ => true));
        Assert.Equal(
            Enumerable.Range(6, LagHistory.Capacity).Select(time => new LagPoint(time, time)),
            history.Read("g", false, _ => true));
    }

    [Fact]
    public void Beyond_its_memory_it_keeps_the_whole_groups_with_the_highest_peak()
    {
        // Enough for two series.
        var history = new LagHistory(7000);
        history.Add(1, [new("peaked", false, "t", 90), new("idle", false, "t", 0)]);
        history.Add(2, [
            new("peaked", false, "t", 0), new("idle", false, "t", 0), new("late", false, "t", 7),
            .. "xyz".Select(topic => new LagSample("wide", false, $"{topic}", 1000)),
        ]);

        Assert.Equal(
            [2, 0, 1, 0],
            ((string[])["peaked", "idle", "late", "wide"]).Select(id => history.Read(id, false, _ => true).Length));
    }
}
