using Broker.Model;
using Broker.Server.Compaction;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Partitions.Transactions;

/// <summary>No aborted record is returned without its transaction, whatever the index omits.</summary>
public sealed class OmittedAbortsTests : IDisposable
{
    private readonly TransactionBench _bench = new();

    private TransactionIndex Index => _bench.Partition.Transactions;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task A_read_that_compaction_overtakes_still_lists_its_aborted_records()
    {
        await WriteAsync(commits: [false, true, false]);
        _bench.Group.Reading = () =>
        {
            _bench.Group.CompactedBelow = new Offset(6);
            _bench.Partition.Budget.TrimAborted();
        };

        Assert.Equal([0, 6], await AbortedAsync(from: 0));
        Assert.Single(Index.AllAborted());
    }

    [Fact]
    public async Task A_checkpoint_of_a_replica_that_has_compacted_more_hides_no_abort()
    {
        await WriteAsync(commits: [false, true, false]);
        _bench.Group.CompactedBelow = new Offset(9);
        _bench.Partition.Budget.TrimAborted();
        Assert.Empty(await AbortedAsync(from: 0));

        _bench.Group.CompactedBelow = Offset.Zero;
        _bench.RestartFrom(_bench.Group.Checkpoint());
        _bench.Group.Lead(term: 2);

        Assert.Empty(Index.AllAborted());
        Assert.Equal([0, 6], await AbortedAsync(from: 0));
    }

    [Fact]
    public async Task Every_read_and_compaction_agree_with_the_complete_index()
    {
        bool[] commits = [false, false, true, false, true, true, false];
        await WriteAsync(commits);
        Offset[] records =
            [.. Enumerable.Range(0, 3 * commits.Length).Where(at => at % 3 < 2).Select(at => new Offset(at))];
        while (Index.AbortedCount > 0)
        {
            Index.Omit(1);
            AbortedRecords compaction = AbortedRecords.Of(_bench.Partition);
            foreach (Offset at in records)
            {
                using var batch = new LogSlices();
                var position = new FetchPosition(at, new Term(-1), new Term(-1), ReadCommitted: true);
                FetchOutcome read = await _bench.Partition.ReadAsync(position, maxBytes: 1, atLeastOne: true, batch);

                bool isAborted = !commits[at.Value / 3];
                Assert.Equal(at + 1, batch.NextOffset);
                Assert.Equal(isAborted, read.Aborted!.Any(each => each.First <= at && at < each.Last));
                Assert.Equal(isAborted, compaction.Have(TransactionBench.Producer, at, at + 1));
            }
        }
    }

    [Fact]
    public async Task A_checkpoint_keeps_its_format_until_a_transaction_is_omitted()
    {
        await WriteAsync(commits: [false]);
        byte[] before = _bench.Group.Checkpoint();
        _bench.Group.CompactedBelow = new Offset(2);

        Assert.False(_bench.Partition.Budget.TrimAborted());
        Assert.Equal(before, _bench.Group.Checkpoint());
    }

    /// <summary>Each transaction takes three offsets: two batches and the marker.</summary>
    private async Task WriteAsync(bool[] commits)
    {
        foreach ((int number, bool commit) in commits.Index())
        {
            await _bench.StoreAsync(number);
            await _bench.StoreAsync(number);
            await _bench.DoneAsync(_bench.End(number, commit));
        }
    }

    private async Task<List<long>> AbortedAsync(long from)
    {
        FetchOutcome outcome = (await _bench.FetchAsync(from)).Outcome;
        Assert.Equal(PartitionFault.None, outcome.Fault);
        return [.. outcome.Aborted!.Select(aborted => aborted.First.Value)];
    }
}
