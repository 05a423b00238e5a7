using Broker.TestRunner.Running;
using Xunit;

namespace Broker.TestRunner.Tests;

public sealed class ScheduleTests
{
    [Fact]
    public void Each_lane_has_its_own_slots() => Assert.Equal(
        "0: a b d e; 1: c f",
        Play([Item("a"), Item("b"), Item("c"), Background("d"), Background("e"), Background("f")]));

    [Fact]
    public void An_item_that_runs_alone_is_not_overtaken() =>
        Assert.Equal("0: a; 1: b; 2: c", Play([Item("a"), Item("b") with { Lane = Lane.Alone }, Item("c")]));

    [Fact]
    public void A_step_runs_once_and_only_when_an_item_needs_it() => Assert.Equal(
        "0: native b; 1: c; 2: packages d; 3: a",
        Play(
            [Item("a", 1, "packages"), Item("b", 1, "absent"), Item("c"), Item("d", 1, "native")],
            [Item("native", 2), Item("packages", 1, "native"), Item("unused")]));

    [Fact]
    public void A_failed_step_blocks_what_needs_it() => Assert.Equal(
        "0: broken b; blocked: a",
        Play([Item("a", 1, "packages"), Item("b")], [Item("broken"), Item("packages", 1, "broken")]));

    [Fact]
    public void A_budget_leaves_out_what_would_end_after_it_and_its_steps() => Assert.Equal(
        "0: a b; 4: d; postponed: e c",
        Play([Item("a", 4), Item("b", 5), Item("c", 4), Item("d", 2), Item("e", 1, "native")], [Item("native", 9)], 6));

    [Fact]
    public void With_too_small_a_budget_the_quickest_item_runs() => Assert.Equal(
        "0: native; 2: b; postponed: a", Play([Item("a", 9), Item("b", 3, "native")], [Item("native", 2)], budget: 1));

    private static WorkItem Item(string name, int minutes = 1, params string[] needs) =>
        new(name, []) { ExpectedTime = TimeSpan.FromMinutes(minutes), Needs = needs };

    private static WorkItem Background(string name) => Item(name) with { Lane = Lane.Background };

    /// <summary>Returns what starts in which minute, with two slots. Each item takes its expected time.</summary>
    private static string Play(WorkItem[] items, WorkItem[]? steps = null, int? budget = null)
    {
        var schedule = new Schedule(items, steps ?? [], 2, budget is null ? null : TimeSpan.FromMinutes(budget.Value));
        List<(WorkItem Item, int End)> running = [];
        List<string> events = [];
        for (int now = 0; now < 20; now++)
        {
            foreach ((WorkItem item, _) in running.Where(each => each.End == now))
                schedule.End(item, succeeded: item.Name != "broken");
            List<WorkItem> started = schedule.Next(TimeSpan.FromMinutes(now));
            running.AddRange(started.Select(item => (item, now + (int)item.ExpectedTime.TotalMinutes)));
            Add($"{now}", started);
        }

        Add("blocked", schedule.Blocked);
        Add("postponed", schedule.Postponed);
        return string.Join("; ", events);

        void Add(string label, List<WorkItem> which)
        {
            if (which.Count > 0)
                events.Add($"{label}: {string.Join(' ', which.Select(item => item.Name))}");
        }
    }
}
