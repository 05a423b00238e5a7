using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Verifying;
using Xunit;
using static Broker.Server.Tests.Transactions.TransactionCoordinatorBench;

namespace Broker.Server.Tests.Transactions;

/// <summary>What a coordinator writes, when it answers, and how it goes on after another one.</summary>
public sealed class TransactionCoordinatorTests : IDisposable
{
    private readonly TransactionCoordinatorBench _bench = new();

    public TransactionCoordinatorTests() => _bench.Group.Lead(term: 1);

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task A_producer_is_given_its_id_when_that_is_committed()
    {
        Task<(ErrorCode, ProducerId, short)> init =
            _bench.Coordinator.InitAsync(Id, 1000, null, CancellationToken.None);
        _bench.Group.TakeProposals();
        Assert.False(init.IsCompleted);
        _bench.Group.CommitAll();

        Assert.Equal((ErrorCode.None, new ProducerId(100), (short)0), await init);
        Assert.Equal((ErrorCode.None, new ProducerId(100), (short)1), await _bench.InitAsync());
    }

    [Fact]
    public async Task A_commit_is_answered_when_it_is_decided_and_complete_when_all_have_their_markers()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync(partitions: 2);
        long number = _bench.State!.Number;

        Assert.Equal(
            ErrorCode.None, await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true)));
        Assert.Equal(TransactionStatus.PrepareCommit, _bench.State.Status);
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        Assert.All(_bench.Markers.Wishes, wish => Assert.Equal(
            (producer.Value, epoch, true, number, 1, 5),
            (wish.Producer, wish.Epoch, wish.IsCommit, wish.Number, wish.CoordinatorEpoch, wish.Term)));

        _bench.Markers.Answer(EndOutcome.Ended, EndOutcome.Ended);
        await CompleteAsync(TransactionStatus.CompleteCommit);
        Assert.Empty(_bench.State.Partitions);
    }

    [Fact]
    public async Task The_next_transaction_begins_as_soon_as_the_last_one_has_its_markers()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync(partitions: 2);
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        Task<ErrorCode> next = _bench.Coordinator.AddAsync(Id, producer, epoch, Accounts(1));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        _bench.Commit();
        Assert.False(next.IsCompleted);

        _bench.Markers.Answer(EndOutcome.Ended, EndOutcome.Ended);
        Assert.Equal(ErrorCode.None, await _bench.DoneAsync(next));
        Assert.Equal(Accounts(1), _bench.State!.Partitions);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task One_record_completes_a_transaction_and_begins_the_waiting_one(bool isImplicit, bool isFenced)
    {
        await _bench.InitAsync();
        (ProducerId producer, short epoch) = await _bench.BeginAsync(partitions: 2);
        long number = _bench.State!.Number;
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        short used = (short)(isFenced ? epoch - 1 : epoch);
        Task next = isImplicit
            ? _bench.Coordinator.AdmitAsync(Id, producer, used, Accounts(1)[0])
            : _bench.Coordinator.AddAsync(Id, producer, used, Accounts(1));
        LogIndex prepared = _bench.Group.LastIndex;

        _bench.Markers.Answer(EndOutcome.Ended, EndOutcome.Ended);
        await Eventually.HoldsAsync(() =>
        {
            _bench.Commit();
            return next.IsCompleted && !_bench.State.IsEnding;
        });

        Assert.Equal(prepared + (isFenced ? 0 : 1), _bench.Group.LastIndex);
        Assert.Equal(isFenced ? TransactionStatus.CompleteCommit : TransactionStatus.Ongoing, _bench.State.Status);
        Assert.Equal(Accounts(isFenced ? 0 : 1), _bench.State.Partitions);
        Assert.Equal(!isFenced, _bench.State.Number > number);
        await next;
    }

    [Fact]
    public async Task A_client_that_adds_partitions_outlasts_slow_markers()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync();
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        Task<ErrorCode> next = _bench.Coordinator.AddAsync(
            Id, producer, epoch, Accounts(1), TransactionCoordinator.ClientAddTimeout);
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        _bench.Time.Advance(TimeSpan.FromSeconds(2));
        _bench.Markers.Answer(EndOutcome.Ended);

        Assert.Equal(ErrorCode.None, await _bench.DoneAsync(next));
    }

    [Fact]
    public async Task A_producer_that_takes_over_is_given_its_epoch_when_what_it_found_open_is_aborted()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync();
        Task<(ErrorCode, ProducerId, short)> init = _bench.InitAsync();
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        Assert.False(init.IsCompleted);
        Assert.False(Assert.Single(_bench.Markers.Wishes).IsCommit);

        _bench.Markers.Answer(EndOutcome.Ended);
        Assert.Equal((ErrorCode.None, producer, (short)(epoch + 2)), await init);
    }

    [Fact]
    public async Task Markers_are_sent_again_to_those_alone_that_have_not_got_theirs()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync(partitions: 2);
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: false));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        _bench.Markers.Answer(null);
        await NextCallAsync();
        Assert.Equal(4, _bench.Markers.Wishes.Count);
        _bench.Markers.Answer(EndOutcome.Ended, EndOutcome.NotLeader);
        await NextCallAsync();

        Assert.Equal(1, _bench.Markers.Wishes[^1].Partition.Index);
        Assert.Equal(5, _bench.Markers.Wishes.Count);
        Assert.Equal(TransactionStatus.PrepareAbort, _bench.State!.Status);
        _bench.Markers.Answer(EndOutcome.Ended);
        await CompleteAsync(TransactionStatus.CompleteAbort);
    }

    [Fact]
    public async Task A_transaction_whose_time_is_over_is_aborted_and_its_producer_is_fenced()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync(timeout: 1000);
        _bench.Time.Advance(TimeSpan.FromMilliseconds(1100));
        _bench.Commit();

        Assert.Equal(TransactionStatus.PrepareAbort, _bench.State!.Status);
        Assert.Equal(epoch + 1, _bench.State.Epoch);
        Assert.Equal(ErrorCode.ProducerFenced, await _bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
    }

    [Fact]
    public async Task A_transaction_that_was_ended_in_time_is_not_timed_out()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync(timeout: 1000);
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        _bench.Time.Advance(TimeSpan.FromMilliseconds(1100));
        _bench.Commit();

        Assert.Equal((TransactionStatus.PrepareCommit, epoch), (_bench.State!.Status, _bench.State.Epoch));
    }

    [Fact]
    public async Task While_the_outcome_of_a_record_is_not_known_nothing_else_is_decided()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync(timeout: 60_000);
        Task<ErrorCode> end = _bench.Coordinator.EndAsync(Id, producer, epoch, commit: true);
        _bench.Group.TakeProposals();
        _bench.Time.Advance(TimeSpan.FromSeconds(6));

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await end);
        Assert.Equal(
            ErrorCode.ConcurrentTransactions, await _bench.Coordinator.EndAsync(Id, producer, epoch, commit: false));
        _bench.Time.Advance(TimeSpan.FromSeconds(60));
        _bench.Commit();
        Assert.Equal((TransactionStatus.PrepareCommit, epoch), (_bench.State!.Status, _bench.State.Epoch));
    }

    [Fact]
    public async Task Who_takes_over_ends_what_was_decided()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync();
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        byte[] checkpoint = _bench.Group.Checkpoint();
        _bench.Coordinator.Depose();
        _bench.RestartFrom(checkpoint);
        _bench.Group.Lead(term: 2);

        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 2);
        Assert.Equal((true, 2), (_bench.Markers.Wishes[^1].IsCommit, _bench.Markers.Wishes[^1].CoordinatorEpoch));
    }

    [Fact]
    public async Task Who_takes_over_gives_an_open_transaction_its_time_in_full()
    {
        await _bench.BeginAsync(timeout: 1000);
        _bench.Time.Advance(TimeSpan.FromMilliseconds(900));
        _bench.Group.Lead(term: 2);
        _bench.Time.Advance(TimeSpan.FromMilliseconds(900));
        _bench.Commit();
        Assert.Equal(TransactionStatus.Ongoing, _bench.State!.Status);
        _bench.Time.Advance(TimeSpan.FromMilliseconds(200));
        _bench.Commit();
        Assert.Equal(TransactionStatus.PrepareAbort, _bench.State.Status);
    }

    [Fact]
    public async Task Partitions_leaders_are_told_of_what_is_open_and_of_nothing_else()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync();
        TopicPartition[] accounts = Accounts(2);

        Assert.Equal(
            new VerificationReply(0, _bench.State!.Number, 1),
            _bench.Coordinator.Verify(Id, producer, epoch, accounts[0]));
        Assert.Equal(
            VerificationReply.Refuse(ErrorCode.InvalidTxnState),
            _bench.Coordinator.Verify(Id, producer, epoch, accounts[1]));
        Assert.Equal(
            VerificationReply.Refuse(ErrorCode.ProducerFenced),
            _bench.Coordinator.Verify(Id, producer, 7, accounts[0]));
        _bench.Group.Lead(term: 2, ready: false);
        Assert.Equal(
            VerificationReply.Refuse(ErrorCode.CoordinatorLoadInProgress),
            _bench.Coordinator.Verify(Id, producer, epoch, accounts[0]));
    }

    [Fact]
    public async Task An_id_that_is_not_used_is_forgotten_and_one_with_a_transaction_is_not()
    {
        await _bench.InitAsync();
        _bench.Coordinator.Expire(before: 0);
        _bench.Commit();
        Assert.NotNull(_bench.State);
        _bench.Coordinator.Expire(before: long.MaxValue);
        _bench.Commit();
        Assert.Null(_bench.State);

        await _bench.BeginAsync();
        _bench.Coordinator.Expire(before: long.MaxValue);
        _bench.Commit();
        Assert.Equal(TransactionStatus.Ongoing, _bench.State!.Status);
    }

    [Fact]
    public async Task What_needs_no_record_is_said_only_by_who_still_coordinates()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync();
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        _bench.Markers.Answer(EndOutcome.Ended);
        await CompleteAsync(TransactionStatus.CompleteCommit);
        Assert.Equal(ErrorCode.None, await _bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));

        // Another one may have begun the next transaction of that epoch, which nobody has committed.
        _bench.Group.IsCutOff = true;
        Assert.Equal(ErrorCode.NotCoordinator, await _bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        Assert.Equal(ErrorCode.NotCoordinator, (await _bench.Coordinator.DescribeAsync(Id)).Error);
    }

    [Fact]
    public async Task A_topic_that_has_come_again_with_fewer_partitions_holds_nothing_up()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync(partitions: 3);
        _bench.Cluster.Apply(new TopicDeleted(_bench.Cluster.Image.FindTopic("accounts")!.Id));
        _bench.Cluster.AddTopic("accounts", 1);
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        Assert.Equal(0, Assert.Single(_bench.Markers.Wishes).Partition.Index);

        _bench.Markers.Answer(EndOutcome.Ended);
        await CompleteAsync(TransactionStatus.CompleteCommit);
    }

    [Fact]
    public async Task Leaders_that_wait_for_a_record_in_flight_are_all_admitted_by_the_next_record()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync();
        (ErrorCode error, ProducerId heir, short next) = await _bench.DoneAsync(
            _bench.Coordinator.EndAndRenewAsync(Id, producer, epoch, commit: true, CancellationToken.None));
        Assert.Equal((ErrorCode.None, producer, epoch + 1), (error, heir, next));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        Assert.Equal(next, Assert.Single(_bench.Markers.Wishes).Epoch);

        long before = _bench.Group.NextOffset.Value;
        Task<VerificationReply>[] waiting =
        [
            .. Accounts(3).Select(account => _bench.Coordinator.AdmitAsync(Id, producer, next, account)),
            _bench.Coordinator.AdmitAsync(Id, producer, next, Accounts(1)[0]),
            _bench.Coordinator.AdmitAsync(Id, producer, epoch, Accounts(1)[0]),
        ];
        Assert.All(waiting, asked => Assert.False(asked.IsCompleted));

        VerificationReply[] replies = await _bench.DoneAsync(Task.WhenAll(waiting));
        var admitted = new VerificationReply(0, _bench.State!.Number, 1);
        Assert.All(replies[..4], reply => Assert.Equal(admitted, reply with { Prior = null }));
        Assert.Equal(VerificationReply.Refuse(ErrorCode.ProducerFenced), replies[4]);
        Assert.Equal(before + 2, _bench.Group.NextOffset.Value);
        Assert.Equal(Accounts(3), _bench.State.Partitions);
    }

    [Fact]
    public async Task Who_waits_to_be_let_in_is_told_when_another_one_coordinates()
    {
        (ProducerId producer, short epoch) = await _bench.BeginAsync();
        await _bench.DoneAsync(_bench.Coordinator.EndAsync(Id, producer, epoch, commit: true));
        _ = _bench.Coordinator.AdmitAsync(Id, producer, epoch, Accounts(2)[0]);
        Task<VerificationReply> waiting = _bench.Coordinator.AdmitAsync(Id, producer, epoch, Accounts(2)[1]);
        _bench.Coordinator.Depose();
        Assert.Equal(VerificationReply.Refuse(ErrorCode.NotCoordinator), await waiting);
    }

    // The clock moves as long as somebody waits for it.
    private Task NextCallAsync() => Eventually.HoldsAsync(() =>
    {
        _bench.Time.Advance(TimeSpan.FromMilliseconds(20));
        return _bench.Markers.Waiting == 1;
    });

    private Task CompleteAsync(TransactionStatus status) => Eventually.HoldsAsync(() =>
    {
        _bench.Commit();
        return _bench.State!.Status == status;
    });
}
