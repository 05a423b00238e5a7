using Broker.Model;
using Broker.Protocol.Admin.Protecting;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Discards;

public sealed class StaleRuleTests
{
    public static TheoryData<string> Rules => [.. RuleCase.All.Select(each => each.Name)];

    public static TheoryData<string> Settings =>
        [.. RuleCase.All.Where(each => each.Setting is not null).Select(each => each.Name)];

    [Theory]
    [MemberData(nameof(Rules))]
    public void A_rule_that_is_raised_during_a_split_deletes_nothing(string name)
    {
        var rule = RuleCase.Named(name);
        using var run = new RuleScenario(rule, 4, [4, 5]);
        run.Split();
        run.Set(rule.Keeps);
        run.Write();
        run.Wait(rule.Seconds);
        Assert.Contains("no metadata leader confirms", run.Pause);

        run.Heal();
        Assert.Null(run.Pause);
        KeptAllAndDeletesOnceLowered(run, rule);
    }

    [Theory]
    [MemberData(nameof(Rules))]
    public void An_unchanged_rule_applies_after_the_split_and_is_reported(string name)
    {
        var rule = RuleCase.Named(name);
        using var run = new RuleScenario(rule, 4, [4, 5]);
        run.Split();
        run.Wait(2);
        run.Write();
        run.Wait(rule.Seconds);
        Assert.Empty(run.Lines);

        run.Heal();
        int gone = run.Written - run.Count();
        Assert.NotEqual(0, gone);
        Assert.Equal(gone, run.Counted);
        string source = rule.Scope switch
        {
            Server.Services.Configs.ConfigResource.Topic => "topic config",
            Server.Services.Configs.ConfigResource.Group => "group config",
            _ => "dynamic config of all brokers",
        };
        string cause = rule.Deletes is "" ? "without a dead-letter target" : $"{rule.Key}={rule.Deletes} ({source})";
        Assert.Contains(cause, run.Lines.First());
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public void The_file_that_keeps_more_applies(string name)
    {
        var rule = RuleCase.Named(name);
        using var run = new RuleScenario(rule, 4, [4, 2], keeper: 5);
        Assert.DoesNotContain(new BrokerId(5), run.Holders);
        run.Write();
        run.Wait(rule.Seconds);
        KeptAllAndDeletesOnceLowered(run, rule);
    }

    [Theory]
    [InlineData("time", false)]
    [InlineData("ttl", false)]
    [InlineData("ttl", true)]
    public void After_the_voters_exit_rules_only_move_jobs_to_dead_letter_topics(string name, bool hasDeadLetters)
    {
        var rule = RuleCase.Named(name);
        using var run = new RuleScenario(hasDeadLetters ? rule with { GroupConfigs = [] } : rule, 4, [4, 5]);
        run.World.Network.ResetChance = 0;
        run.World.Seat(new(1)).Kill();
        run.World.Seat(new(2)).Kill();
        run.Wait(10);
        run.Write();
        run.Wait(rule.Seconds);

        // Without a dead-letter topic, expired jobs are withheld.
        Assert.Equal(rule.IsQueue && !hasDeadLetters ? 0 : run.Written, run.Count());
        Assert.NotNull(run.Pause);
        Assert.Empty(run.Lines);
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public void A_file_that_loses_its_line_deletes_nothing(string name)
    {
        var rule = RuleCase.Named(name);
        using var run = new RuleScenario(rule, 4, [4, 2], keeper: 5);
        run.Write();
        run.RestartWithoutLine(keeper: 5);
        run.Wait(rule.Seconds);
        KeptAllAndDeletesOnceLowered(run, rule);
    }

    [Fact]
    public void No_fault_deletes_by_a_replaced_or_disputed_rule() => Searches.Run(fixedSeeds: 6, seed =>
    {
        var random = new Random(seed);
        RuleCase rule = RuleCase.All[random.Next(RuleCase.All.Length)];
        int voter = random.Next(1, 4);
        int[][] layouts = [[voter], [4], [4, 5], [voter, 5], [4, voter, 5]];
        int? keeper = rule.Setting is not null && random.Next(2) == 0 ? random.Next(1, 6) : null;

        // With such a seed, the world does not move the replicas of absent brokers.
        using var run = new RuleScenario(rule, seed / 4 * 4, layouts[random.Next(layouts.Length)], keeper);
        run.Split();
        run.Wait(random.Next(3) * random.Next(6));
        if (keeper is null)
            run.Set(rule.Keeps);
        run.Write();
        for (int faults = random.Next(3); faults > 0; faults--)
        {
            run.Wait(random.Next(5));
            BrokerSeat victim = run.World.Seats[random.Next(run.World.Seats.Count)];
            if (random.Next(2) == 0)
                victim.Life.PausedUntil = run.World.Queue.Now + TimeSpan.FromSeconds(random.Next(1, 10)).Ticks;
            else
                victim.EndAtRandom();
            victim.Start();
        }

        run.Wait(rule.Seconds + 20);
        run.Heal();
        if (keeper is { } broker && random.Next(2) == 0)
            run.RestartWithoutLine(broker);
        run.Wait(rule.Seconds);
        KeptAllAndDeletesOnceLowered(run, rule);
    });

    /// <summary>The second half shows that the scenario has data which the rule can delete.</summary>
    private static void KeptAllAndDeletesOnceLowered(RuleScenario run, RuleCase rule)
    {
        Assert.Equal((rule.Name, run.Written), (rule.Name, run.Count()));
        Assert.Empty(run.Lines);

        run.Set(rule.Deletes);
        if (rule.Outcome is not null)
            run.Write();
        run.Wait(rule.Seconds);
        Assert.True(run.Count() < run.Written, $"{rule.Name} deletes nothing");
    }
}
