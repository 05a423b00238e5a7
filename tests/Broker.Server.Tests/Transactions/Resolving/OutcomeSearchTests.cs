using Broker.Model;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Resolving;
using Broker.Server.Transactions.Rules;
using Xunit;

namespace Broker.Server.Tests.Transactions.Resolving;

/// <summary>A history has a letter for each transaction: it committed (c) or aborted (a), or wrote elsewhere.</summary>
public sealed class OutcomeSearchTests
{
    private static readonly ProducerId Producer = new(7);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_transaction_gets_its_own_outcome(bool bumpsEpoch)
    {
        const string History = "ca-ccaa-c";
        List<TransactionState> log = Log(History, bumpsEpoch);
        long after = -1;
        foreach ((int number, char outcome) in History.Index().Where(each => each.Item != '-'))
        {
            Assert.Equal(outcome == 'c', IsCommit(log, (short)(bumpsEpoch ? number : 0), after));
            Assert.Equal(outcome == 'c', IsCommit(log, null, after));
            after = number;
        }

        Assert.False(IsCommit(log, (short)(bumpsEpoch ? History.Length : 0), after));
    }

    [Fact]
    public void A_later_commit_does_not_stand_in_for_a_transaction_that_compaction_has_removed()
    {
        Assert.False(IsCommit(Log("cacc", bumpsEpoch: false).Where(each => each.Number >= 2), epoch: 0, after: 0));
        Assert.False(IsCommit(Log("cac", bumpsEpoch: true).Where(each => each.Number >= 2), epoch: 1, after: 0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_prepare_record_shows_a_commit_unless_compaction_has_removed_the_records_before_it(bool bumpsEpoch)
    {
        List<TransactionState> log = Log("ac", bumpsEpoch);
        short epoch = (short)(bumpsEpoch ? 1 : 0);

        Assert.True(IsCommit(log[^4..^1], epoch, after: 0));
        Assert.False(IsCommit([log[^2]], epoch, after: 0));
    }

    [Theory]
    [InlineData("transfers", "c", 0, true)]
    [InlineData("transfers", "c", 5, false)]
    [InlineData("sink-0-7", "c", 0, true)]
    [InlineData("sink-0-7", "c", 5, false)]
    [InlineData("sink-0-7", "cc", 5, false)]
    [InlineData("sink-0-7", "c", null, false)]
    public void The_sequence_reveals_a_marker_that_was_evicted_or_deleted_with_its_topic(
        string id, string history, int? sequence, bool commit)
    {
        var open = new RetiredTransaction("orders", 0, Producer.Value, Epoch: 0, After: -1, IsNext: true);

        Assert.Equal(commit, IsCommit(Log(history, bumpsEpoch: false, id), open with { FirstSequence = sequence }));
    }

    [Fact]
    public void An_earlier_commit_does_not_count_if_the_partition_may_have_forgotten_its_marker()
    {
        Assert.False(IsCommit(Log("ca", bumpsEpoch: false), epoch: 0, after: -1, isNext: false));
        Assert.True(IsCommit(Log("ac", bumpsEpoch: true), epoch: 1, after: -1, isNext: false));
    }

    [Fact]
    public void An_earlier_commit_does_not_stand_in_for_a_transaction_that_the_coordinator_has_lost() =>
        Assert.False(IsCommit(Log("c", bumpsEpoch: false), epoch: 0, after: -1, isNext: false));

    [Theory]
    [InlineData("cc", true)]
    [InlineData("ca", false)]
    [InlineData("ac", false)]
    public void Without_a_marker_a_finished_epoch_shows_a_commit_if_it_has_only_commits(string history, bool commit)
    {
        List<TransactionState> log = Log(history, bumpsEpoch: false);
        log.Add(TransactionRules.Init(log[^1], log[^1].Id, 60_000, null, null, 9).Next!);

        Assert.Equal(commit, IsCommit(log, epoch: 0, after: -1, isNext: false));
    }

    [Fact]
    public void A_timeout_does_not_finish_an_epoch_because_it_may_follow_the_recovery()
    {
        List<TransactionState> log = Log("c-", bumpsEpoch: false)[..^2];
        log.Add(TransactionRules.TimeOut(log[^1], 9)!);
        log.Add(TransactionRules.Complete(log[^1], 9));

        Assert.False(IsCommit(log, epoch: 0, after: -1, isNext: false));
    }

    [Fact]
    public void The_only_commit_that_compaction_has_left_may_be_of_another_transaction() =>
        Assert.False(IsCommit(Log("cac", bumpsEpoch: false).Where(each => each.Number >= 2), epoch: 0, after: 0));

    private static bool IsCommit(IEnumerable<TransactionState> log, short? epoch, long after, bool isNext = true) =>
        IsCommit(log, new RetiredTransaction("orders", 0, Producer.Value, epoch, after, isNext));

    private static bool IsCommit(IEnumerable<TransactionState> log, RetiredTransaction open)
    {
        var search = new OutcomeSearch(open);
        foreach (TransactionState state in log)
            search.Add(state);
        return search.IsCommit;
    }

    // A transaction's number is its position in the history.
    private static List<TransactionState> Log(string history, bool bumpsEpoch, string id = "transfers")
    {
        List<TransactionState> log = [TransactionRules.Init(null, id, 60_000, null, Producer, 0).Next!];
        foreach ((int now, char outcome) in history.Index())
        {
            (short epoch, bool commit) = (log[^1].Epoch, outcome != 'a');
            log.Add(TransactionRules.Add(log[^1], Producer, epoch, [new("orders", outcome == '-' ? 1 : 0)], now).Next!);
            log.Add(bumpsEpoch
                ? TransactionRules.EndAndRenew(log[^1], Producer, epoch, commit, null, now).Next!
                : TransactionRules.End(log[^1], Producer, epoch, commit, now).Next!);
            log.Add(TransactionRules.Complete(log[^1], now));
        }

        return log;
    }
}
