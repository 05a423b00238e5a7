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

    [Fact]
    public async Task Compaction_finds_an_aborted_batch_that_contains_the_log_start()
    {
        _bench.RecordsPerBatch = 10;
        await WriteAsync(commits: [false]);
        Index.Omit(1);
        _bench.Group.MoveLogStart(new LogIndex(2), new Offset(5));

        Assert.True(AbortedRecords.Of(_bench.Partition).Have(TransactionBench.Producer, Offset.Zero, new Offset(10)));
    }

    [Fact]
    public async Task A_fetch_searches_for_a_distant_marker_in_steps_and_wakes_its_waiter_for_the_next()
    {
        _bench.Value = new byte[256 << 10];
        for (int bytes = 0; bytes < TransactionEnds.FetchStepBytes * 3 / 2; bytes += _bench.Value.Length)
            await _bench.StoreAsync(0);
        await _bench.DoneAsync(_bench.End(0, commit: false));
        Index.Omit(1);
        var waiter = new Waiter();
        _bench.Partition.Watch(waiter);

        (FetchOutcome paused, long returned) = await _bench.FetchAsync(0);

        Assert.Equal((PartitionFault.LeaderNotReady, 0, true), (paused.Fault, returned, waiter.IsWoken));
        Assert.Equal([0], await AbortedAsync(from: 0));
    }

    [Fact]
    public async Task Searches_in_two_transactions_of_one_producer_keep_their_own_positions()
    {
        _bench.Value = new byte[64 << 10];
        await WriteAsync(commits: [false, true]);

        TransactionEnds.End? first = null, second = null;
        Assert.Null(Step(from: 0));
        for (int i = 0; i < 3; i++)
            (second, first) = (Step(from: 3), Step(from: 0));

        Assert.Equal(new TransactionEnds.End(new Offset(2), IsAbort: true), first);
        Assert.Equal(new TransactionEnds.End(new Offset(5), IsAbort: false), second);

        TransactionEnds.End? Step(long from) => _bench.Partition.TransactionEnds
            .Find([TransactionBench.Producer], new Offset(from), maxBytes: 1, out _)?[TransactionBench.Producer];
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

    private sealed class Waiter : PartitionWaiter
    {
        public bool IsWoken { get; private set; }

        public override void Wake() => IsWoken = true;
    }
}
