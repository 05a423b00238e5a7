using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Verifying;
using Xunit;
using static Broker.Server.Tests.Transactions.TransactionCoordinatorBench;

namespace Broker.Server.Tests.Transactions;

/// <summary>What a coordinator overlaps, defers or does not write, and what its successor assumes.</summary>
public sealed class OverlappingTransactionsTests : IDisposable
{
    private readonly TransactionCoordinatorBench _bench = new();
    private ProducerId _producer;
    private short _epoch;

    public OverlappingTransactionsTests() => _bench.Group.Lead(term: 1);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task The_next_transaction_begins_during_the_markers_and_ends_only_after_them()
    {
        (_producer, _epoch) = await _bench.BeginAsync();
        long first = _bench.State!.Number;
        await CommitAsync();

        Assert.Equal(new PriorTransaction(first, IsCommit: true), (await _bench.DoneAsync(Admit(0))).Prior);
        Assert.Null((await _bench.DoneAsync(Admit(1))).Prior);
        var end = _bench.Coordinator.EndAndRenewAsync(Id, _producer, _epoch, commit: false, CancellationToken.None);
        _bench.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(ErrorCode.ConcurrentTransactions, (await _bench.DoneAsync(end)).Error);

        end = _bench.Coordinator.EndAndRenewAsync(Id, _producer, _epoch, commit: false, CancellationToken.None);
        _bench.Markers.Answer(EndOutcome.Ended);
        Assert.Equal(ErrorCode.None, (await _bench.DoneAsync(end)).Error);
    }

    [Fact]
    public async Task A_client_that_keeps_its_epoch_waits_for_the_markers_but_its_record_does_not()
    {
        (_producer, _epoch) = await _bench.BeginAsync();
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, _producer, _epoch, commit: true));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        Task<ErrorCode> add = _bench.Coordinator.AddAsync(Id, _producer, _epoch, Accounts(1));
        _bench.Commit();
        Assert.Equal(TransactionStatus.Ongoing, _bench.State!.Status);

        // The request starts its timer on another thread, so the clock must keep moving.
        await Eventually.HoldsAsync(() =>
        {
            _bench.Time.Advance(TimeSpan.FromMilliseconds(10));
            return add.IsCompleted;
        });
        Assert.Equal(ErrorCode.ConcurrentTransactions, await add);

        add = _bench.Coordinator.AddAsync(Id, _producer, _epoch, Accounts(1));
        Assert.False(add.IsCompleted);
        _bench.Markers.Answer(EndOutcome.Ended);
        Assert.Equal(ErrorCode.None, await add);
    }

    [Fact]
    public async Task A_successor_writes_the_priors_markers_before_the_open_transaction_times_out()
    {
        (_producer, _epoch) = await _bench.BeginAsync(timeout: 1000);
        long first = _bench.State!.Number;
        await CommitAsync();
        await _bench.DoneAsync(Admit(1));
        await FailOverAsync();
        _bench.Time.Advance(TimeSpan.FromSeconds(2));
        _bench.Commit();

        Assert.Equal(TransactionStatus.Ongoing, _bench.State.Status);
        var last = _bench.Markers.Wishes[^1];
        Assert.Equal((first, true, 0, 2), (last.Number, last.IsCommit, last.Partition.Index, last.CoordinatorEpoch));
    }

    [Fact]
    public async Task A_busy_producer_needs_one_record_for_a_transaction_and_markers_only_where_it_wrote()
    {
        await ReserveAsync();
        LogIndex before = _bench.Group.LastIndex;

        VerificationReply reply = await Admit(1);
        Assert.Equal(((short)0, _bench.State!.Number), (reply.Error, reply.Number));
        Assert.NotNull(reply.Prior);
        _bench.Markers.Answer(EndOutcome.Ended, EndOutcome.Ended);
        await CommitAsync();

        Assert.Equal(before + 1, _bench.Group.LastIndex);
        Assert.Equal([Accounts(2)[1]], _bench.State.Partitions.ToArray());
    }

    [Fact]
    public async Task A_partition_outside_the_reservation_waits_for_its_record()
    {
        await ReserveAsync();
        Task<VerificationReply> other = Admit(2);
        _bench.Group.TakeProposals();
        Assert.False(other.IsCompleted);

        await _bench.DoneAsync(other);
        Assert.Null(_bench.State!.Reserved);
    }

    [Fact]
    public async Task A_successor_takes_a_reservation_for_an_open_transaction_and_confirms_the_repeated_commit()
    {
        await ReserveAsync();
        VerificationReply reply = await Admit(0);
        await FailOverAsync();
        _bench.Time.Advance(TransactionCoordinator.DeferredWriteDelay);
        _bench.Commit();

        Assert.Equal((TransactionStatus.Ongoing, reply.Number), (_bench.State!.Status, _bench.State.Number));
        Assert.Equal(Accounts(2), _bench.State.Partitions);
        _bench.Markers.Answer(EndOutcome.Ended, EndOutcome.Ended);
        short old = (short)(_epoch - 1);
        Assert.Equal((ErrorCode.None, _producer, _epoch), await RepeatAsync(commit: true));
        Assert.Equal(ErrorCode.InvalidTxnState, (await RepeatAsync(commit: false)).Error);
        Assert.Equal((ErrorCode.None, _producer, _epoch), await _bench.InitAsync(expected: (_producer, old)));

        _bench.Time.Advance(TimeSpan.FromMinutes(2));
        await Eventually.HoldsAsync(() =>
        {
            _bench.Time.Advance(TimeSpan.FromSeconds(1));
            _bench.Commit();
            return _bench.State.Status == TransactionStatus.PrepareAbort;
        });
        Assert.Equal((ErrorCode.None, _producer, (short)(_epoch + 1)), await RepeatAsync(commit: true));

        Task<(ErrorCode Error, ProducerId, short)> RepeatAsync(bool commit) =>
            _bench.Coordinator.EndAndRenewAsync(Id, _producer, old, commit, CancellationToken.None);
    }

    [Fact]
    public async Task An_idle_producer_gives_up_its_reservation()
    {
        await ReserveAsync();
        _bench.Markers.Answer(EndOutcome.Ended, EndOutcome.Ended);
        await Eventually.HoldsAsync(() => _bench.State!.Status == TransactionStatus.CompleteCommit);
        _bench.Time.Advance(TransactionCoordinator.DeferredWriteDelay);
        _bench.Commit();
        _bench.Group.Lead(term: 2);

        Assert.Equal(TransactionStatus.CompleteCommit, _bench.State!.Status);
        Assert.Null(_bench.State.Reserved);
    }

    private Task<VerificationReply> Admit(int index) =>
        _bench.Coordinator.AdmitAsync(Id, _producer, _epoch, Accounts(index + 1)[index]);

    /// <summary>Commits, and leaves the markers unanswered.</summary>
    private async Task CommitAsync()
    {
        (ErrorCode error, _producer, _epoch) = await _bench.DoneAsync(
            _bench.Coordinator.EndAndRenewAsync(Id, _producer, _epoch, commit: true, CancellationToken.None));
        Assert.Equal(ErrorCode.None, error);
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
    }

    /// <summary>Two transactions back to back. The second reserves partitions 0 and 1.</summary>
    private async Task ReserveAsync()
    {
        (_producer, _epoch) = await _bench.BeginAsync();
        await CommitAsync();
        Assert.Null(_bench.State!.Reserved);
        await _bench.DoneAsync(Admit(0));
        await _bench.DoneAsync(Admit(1));
        _bench.Markers.Answer(EndOutcome.Ended);
        await CommitAsync();
    }

    /// <summary>Drops the unanswered markers, and waits until the successor has sent them again.</summary>
    private async Task FailOverAsync()
    {
        byte[] checkpoint = _bench.Group.Checkpoint();
        _bench.Coordinator.Depose();
        _bench.Markers.Answer(null);
        _bench.RestartFrom(checkpoint);
        _bench.Group.Lead(term: 2);
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
    }
}
