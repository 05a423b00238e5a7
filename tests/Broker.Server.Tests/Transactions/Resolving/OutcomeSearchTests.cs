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
    public void The_prepare_record_alone_shows_a_commit(bool bumpsEpoch) =>
        Assert.True(IsCommit([Log("ac", bumpsEpoch)[^2]], (short)(bumpsEpoch ? 1 : 0), after: 0));

    [Fact]
    public void An_earlier_commit_does_not_count_if_the_partition_may_have_forgotten_its_marker()
    {
        Assert.False(IsCommit(Log("ca", bumpsEpoch: false), epoch: 0, after: -1, isNext: false));
        Assert.True(IsCommit(Log("ac", bumpsEpoch: true), epoch: 1, after: -1, isNext: false));
    }

    private static bool IsCommit(IEnumerable<TransactionState> log, short? epoch, long after, bool isNext = true)
    {
        var search = new OutcomeSearch(new RetiredTransaction("orders", 0, Producer.Value, epoch, after, isNext));
        foreach (TransactionState state in log)
            search.Add(state);
        return search.IsCommit;
    }

    // A transaction's number is its position in the history.
    private static List<TransactionState> Log(string history, bool bumpsEpoch)
    {
        List<TransactionState> log = [TransactionRules.Init(null, "transfers", 60_000, null, Producer, 0).Next!];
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
