using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Chaos.Harness.Operators.Rules.Races;
using Broker.Chaos.Harness.Operators.Rules.Steps;
using Broker.Metadata;
using Broker.Simulation.Running;
using Broker.Simulation.Worlds.Clusters;
using Broker.Simulation.Worlds.Pairs;
using Tiers;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

[Trait("Tier", "Default")]
public sealed class RuleWorldTests
{
    public static TheoryData<string> Columns => [.. Column.All.Select(column => $"{column}")];

    [Theory]
    [MemberData(nameof(Columns))]
    public void Every_operation_has_its_stated_outcome_on_every_kind_of_queue(string name)
    {
        (Tally tally, Column column) = (new(), Column.All.Single(each => $"{each}" == name));

        if (RuleWorld.Replay(1, PairSearch.Draw(1, column), tally).Finding is { } violations)
            Assert.Fail(violations);

        AssertReached(tally, PairTable.Rows.Select(row => $"{row.Verb} {column}"));
    }

    [Fact]
    public void The_pairs_have_every_kind_and_state_and_one_outcome_each()
    {
        Assert.Equal(Enum.GetValues<QueueKind>(), Column.All.Select(column => column.Kind).Distinct());
        Assert.Equal(Enum.GetValues<QueueState>(), Column.All.Select(column => column.State).Distinct());
        Assert.All(PairTable.Rows, row => Assert.Equal(Column.All.Length, row.Outcomes.Count(cell => cell != ' ')));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void The_outcome_of_an_operation_does_not_depend_on_the_earlier_ones()
    {
        foreach (int seed in Search.Seeds(3 * Column.All.Length))
        {
            Step[] steps = PairSearch.Draw(seed, Column.All[seed % Column.All.Length]);
            string replay = $"{WorldKind.Named(RuleWorld.Name).ReplayCommand(seed)} --steps '{Step.Format(steps)}'";
            Searches.RunSeed(seed, replay, () =>
            {
                if (RuleWorld.Search(seed, steps, new()).Finding is { } violation)
                    Assert.Fail(violation);
            });
        }
    }

    [Theory]
    [InlineData(4, "expire-by-policy Transient; expire-by-policy Transient")]
    [InlineData(1, "dead-letter-topic Declared; create Declared; get-reject Declared")]
    public void Pairs_that_once_depended_on_their_order_have_their_outcomes(int seed, string steps) =>
        Assert.Null(RuleWorld.Replay(seed, RuleWorld.Parse($"{PairSearch.Header}; {steps}"), new()).Finding);

    [Fact]
    public void Every_message_that_disappears_is_explained() => RunSequences([1, 3, 5]);

    [Fact]
    public void A_confirmed_message_survives_faults_and_overlapping_steps() => AssertReached(
        RunSequences(Enumerable.Range(1, 8).Select(n => 2 * n)),
        [
            ConfirmLedger.Found, ConfirmLedger.Covered, MessageSteps.RefusedByTeam, MessageSteps.LongLoops,
            FaultSteps.LeaderChanges, Overlaps.NameOf(Overlaps.Publishes, FaultSteps.Verb),
            Overlaps.NameOf(Overlaps.Publishes, "delete-queue"),
        ]);

    [Fact]
    [Trait("Tier", "Full")]
    public void Every_message_that_disappears_is_explained_and_every_step_has_an_effect()
    {
        // The fixed seeds alone reach every minimum.
        Tally tally = RunSequences(Search.Seeds(200));

        // The registry and logins are not simulated.
        TestContext.Current.TestOutputHelper!.WriteLine($"{tally}");
        AssertReached(
            tally,
            RuleSteps.All.Keys.Except(["delete-schema", "claim-topic"]).Concat(
            [
                CopyLedger.Explained, CopyLedger.Forwarded, RuleOperator.Counted, RuleContext.Predicted,
                RuleContext.Prevented,
            ]));

        string[] races =
        [
            FaultSteps.Verb, "delete-queue", RemovalSteps.IfEmpty, RaceOperator.Expiry, "unbind", "policy", "config",
            "limit-team", "lift-team",
        ];
        AssertReached(
            tally,
            [
                .. RaceSteps.All.Keys, .. Enum.GetValues<InjectedFault>().Select(FaultSteps.NameOf),
                .. races.Select(during => Overlaps.NameOf(Overlaps.Publishes, during)),
                .. races.Select(during => Overlaps.NameOf(Overlaps.DeadLetters, during)),
                FaultSteps.LeaderChanges, FaultSteps.MetadataLeaderChanges, ConfirmLedger.Found, ConfirmLedger.Excused,
                ConfirmLedger.Covered, ConfirmLedger.Waited, MessageSteps.Refused, MessageSteps.RefusedByTeam,
                MessageSteps.DelayWrites, MessageSteps.LongLoops,
            ]);
    }

    [Theory]
    [InlineData("queue a max-length-bytes=200; config a overflow=reject-publish; publish a")]
    [InlineData("queue a; config a overflow=drop-head; protect a; publish a; "
        + "policy p max-length=2 overflow=reject-publish; publish a")]
    [InlineData("queue a; queue b; exchange x; bind x to=b; policy p match=a dead-letter-exchange=x; publish a; "
        + "policy p match=a dead-letter-exchange=missing; take a reject")]
    [InlineData("queue b; exchange x; exchange y delayed alternate=x; bind x to=b; publish y delay=3600000; queue a; "
        + "bind y")]
    [InlineData("queue a; exchange y delayed; bind y; protect a; publish y delay=3600000; delete-queue y")]
    [InlineData("queue a; exchange y delayed; bind y; protect a; publish y delay=3600000; unbind y")]
    [InlineData("queue a; exchange y delayed; bind y; publish y delay=3600000; delete-exchange y")]
    [InlineData("queue a message-ttl=0; config a message-ttl=3600000; publish a")]
    [InlineData("queue a message-ttl=2500 dead-letter-exchange=x; queue b; exchange x; bind x to=b; protect a; "
        + "publish a; bind x to=a; unbind x to=b; wait a")]
    [InlineData("queue a dead-letter-exchange=missing; publish a; protect all; take a reject; "
        + "config a dead-letter-topic=sink")]
    [InlineData("queue a; policy q deduplication-window=1200000 max-length-bytes=200 overflow=reject-publish-dlx; "
        + "publish a repeat; publish a repeat")]
    [InlineData("with races; queue a; delete-queue a if-empty; "
        + "publish a mandatory count=20 every=10 at=20 +overlap")]
    [InlineData("with races; queue a; exchange x; bind x to=a; publish a; limit-team a; wait a; publish x")]
    [InlineData("with races; queue a; queue b message-ttl=200; config a dead-letter-topic=b; "
        + "config b dead-letter-topic=a; publish a; retry a")]
    [InlineData("with races; queue a quorum expires=4000 dead-letter-exchange=z dead-letter-strategy=at-least-once; "
        + "publish a; take a reject; wait a ms=8000")]
    [InlineData("with races; queue a; exchange y delayed; bind y; produce y")]
    [InlineData("with races; exchange z; queue a; queue c quorum dead-letter-exchange=z "
        + "dead-letter-strategy=at-least-once; publish c; take c reject; wait c ms=4550; delete-queue a; "
        + "queue a +overlap; bind z +overlap")]
    public void A_sequence_that_once_broke_the_law_keeps_it(string steps) =>
        Assert.Null(SimulationOptions.Parse(["--world", "rules", "--steps", steps]).Worlds[0].Run(1, null).Finding);

    [Fact]
    public void An_unknown_fault_is_a_usage_error() => Assert.Contains(
        "fault kill", Assert.Throws<FormatException>(() => RuleSearch.Parse("with races; fault crash")).Message);

    private static void AssertReached(Tally tally, IEnumerable<string> names) =>
        Assert.All(names, name => Assert.True(tally[name] > 0, $"no {name}: {tally}"));

    private static Tally RunSequences(IEnumerable<int> seeds)
    {
        Tally tally = new();
        foreach (int seed in seeds)
        {
            Searches.RunSeed(seed, WorldKind.Named(RuleWorld.Name).ReplayCommand(seed), () =>
            {
                if (RuleWorld.Search(seed, tally).Finding is { } violation)
                    Assert.Fail(violation);
            });
        }

        return tally;
    }
}
