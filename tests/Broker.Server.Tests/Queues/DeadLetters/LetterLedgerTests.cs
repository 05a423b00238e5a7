using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Xunit;

namespace Broker.Server.Tests.Queues.DeadLetters;

/// <summary>One character per offset: h handled, r redriven, a redriven ahead, g given up, and a dot waiting.</summary>
[Trait("Tier", "Default")]
public sealed class LetterLedgerTests
{
    private static readonly Dictionary<char, RecordState> States = new()
    {
        ['h'] = RecordState.Finished,
        ['r'] = LetterLedger.Redriven,
        ['a'] = LetterLedger.RedrivenAhead,
        ['g'] = LetterLedger.GivenUp,
        ['.'] = default,
    };

    [Theory]
    [InlineData("hrg.ah..", 0L, ".r..a...")]
    [InlineData("hrg.ah..", 4L, "hrgga...")]
    [InlineData("hrg.ah..", 7L, "hrggahg.")]
    [InlineData("hrg.ah..", null, ".r..a...")]
    [InlineData("h.g.....", null, null)]
    public void A_reset_or_deletion_keeps_redriven_letters_and_loses_no_waiting_one(
        string before, long? start, string? after) =>
        Assert.Equal(after, Show(LetterLedger.Restart(Parse(before), 0, start)));

    [Fact]
    public void A_group_that_starts_after_the_oldest_letter_only_watches() =>
        Assert.True(LetterLedger.Restart(null, 0, 3) is { Start: 3, TakesDeadLetters: false });

    [Fact]
    public void A_first_fetch_keeps_purges_and_the_claims_of_a_running_redrive()
    {
        ShareLedger marks = Parse("hrgg.h..");
        marks.IsProvisional = true;
        Assert.Equal("hrgg.h..", Show(LetterLedger.Restart(marks, 0, 0)));
    }

    [Fact]
    public void Letters_that_were_purged_or_redriven_alone_stay_settled_when_a_watcher_comes_and_goes()
    {
        ShareLedger marks = Parse("hh.a....");
        marks.IsProvisional = true;

        ShareLedger watcher = LetterLedger.Restart(marks, 0, 6)!;
        Assert.Equal((6, 5), (watcher.FirstOpen, Apply(watcher, LetterAction.Count).Unsettled));
        Assert.Equal("aa.a....", Show(LetterLedger.Restart(watcher, 0, null)));
    }

    [Fact]
    public void A_watcher_handles_no_letter_and_still_receives_redriven_ones()
    {
        ShareLedger watcher = Parse("hh.h....");
        watcher.TakesDeadLetters = false;

        Assert.Equal(8, Apply(watcher, LetterAction.Pass).Unsettled);
        Assert.Equal("hh.h....", Show(watcher));
    }

    [Fact]
    public void A_claim_reports_the_letters_that_were_settled_meanwhile_and_parks_the_others()
    {
        ShareLedger ledger = Parse("h.r.ah..");
        Assert.Equal([new(0, 1), new(4, 5), new(5, 6)], Apply(ledger, LetterAction.Claim).Settled);
        Assert.Equal("hgrgahgg", Show(ledger));
        Apply(ledger, LetterAction.Pass);
        Assert.Equal("hrrrrhrr", Show(ledger));
    }

    [Fact]
    public void In_a_queue_waiting_letters_are_jobs_and_redriven_ones_are_finished()
    {
        ShareLedger ledger = Parse("rgha.r..");
        LetterLedger.Unpark(ledger);
        Assert.Equal(("h.hh.h..", 0L), (Show(ledger), ledger.Parked));
    }

    private static LetterReport Apply(ShareLedger ledger, LetterAction action) =>
        LetterService.Apply(new DeliveryMachine(ledger, new DeliveryCounts(), int.MaxValue), action, [new(0, 8)]);

    private static ShareLedger Parse(string states)
    {
        var ledger = new ShareLedger(0) { TakesDeadLetters = true };
        foreach ((int offset, char state) in states.Index().Where(each => each.Item != '.'))
            ledger.Set(offset, offset + 1, States[state]);
        return ledger;
    }

    private static string? Show(ShareLedger? ledger) => ledger is null ? null : string.Concat(
        from at in Enumerable.Range(0, 8)
        select at < ledger.Start ? 'h' : States.Single(each => each.Value == ledger.At(at).Value).Key);
}
