using Broker.Model;
using Broker.Protocol;
using Broker.Server.Budgets;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Eviction;
using Broker.Server.Transactions.Verifying;
using Xunit;
using static Broker.Server.Tests.Transactions.TransactionCoordinatorBench;

namespace Broker.Server.Tests.Transactions.Eviction;

public sealed class CoordinatorEvictionTests : IDisposable
{
    private const int Limit = 20_000;
    private const string First = "sink-0-1";

    private readonly TransactionCoordinatorBench _bench = new();

    public CoordinatorEvictionTests()
    {
        _bench.Budgets.TransactionalIds.Configure(Limit);
        _bench.Group.Lead(term: 1);
    }

    private TransactionCoordinator Coordinator => _bench.Coordinator;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task A_job_replaces_its_own_ids_in_a_full_budget()
    {
        await InitAsync("payments");
        await BeginAsync();
        for (int checkpoint = 2; checkpoint < 200; checkpoint++)
            await InitAsync($"sink-0-{checkpoint}");

        Assert.Equal(ErrorCode.None, (await InitAsync("sink-0-200")).Error);
        Assert.InRange(_bench.Budgets.TransactionalIds.Used, Limit / 2, Limit * 21 / 20);
        Assert.Equal(0, _bench.Budgets.TransactionalIds.Refusals);
        Assert.Null(Coordinator.Find("sink-0-2").State);
        Assert.NotNull(Coordinator.Find("payments").State);
        Assert.Equal(TransactionStatus.Ongoing, Coordinator.Find(First).State!.Status);
    }

    [Fact]
    public async Task While_a_peer_is_full_a_job_gets_as_many_ids_as_it_has_lost()
    {
        await InitAsync(First);
        Assert.Single(Coordinator.Evict(Coordinator.Stored()));
        _bench.Commit();
        _bench.Budgets.TransactionalIds.SetPeers(
            [new BudgetReport(BudgetLevel.Exhausted, Limit, 2 * Limit, new Dictionary<string, long>())]);

        Assert.Equal(ErrorCode.PolicyViolation, (await InitAsync("other-1-20")).Error);
        Assert.Equal(ErrorCode.None, (await InitAsync("sink-1-20")).Error);
        Assert.Equal(ErrorCode.PolicyViolation, (await InitAsync("sink-2-20")).Error);
    }

    [Fact]
    public async Task An_id_that_is_used_after_the_plan_is_not_evicted()
    {
        (_, ProducerId producer, _) = await InitAsync(First);
        TransactionState[] planned = Coordinator.Stored();

        Task<ErrorCode> adding = Coordinator.AddAsync(First, producer, 0, Accounts(1));
        Assert.Empty(Coordinator.Evict(planned));
        await _bench.DoneAsync(adding);
        Assert.Empty(Coordinator.Evict(planned));
    }

    [Fact]
    public async Task A_second_transaction_waits_for_the_unnumbered_markers_and_marks_the_id_as_reused()
    {
        ProducerId producer = await BeginAsync();
        await _bench.DoneAsync(Coordinator.EndAndRenewAsync(First, producer, 0, true, CancellationToken.None));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        Assert.False(Assert.Single(_bench.Markers.Wishes).IsNumbered);

        Task<VerificationReply> second = Coordinator.AdmitAsync(First, producer, 1, Accounts(1)[0]);
        Assert.False(_bench.Group.HasProposals || second.IsCompleted);
        _bench.Markers.Answer(EndOutcome.Ended);
        Assert.Null((await _bench.DoneAsync(second)).Prior);

        _bench.RestartFrom(_bench.Group.Checkpoint());
        Assert.False(Coordinator.IsSingleUse(First));
    }

    [Fact]
    public async Task A_second_transaction_is_refused_if_the_markers_of_the_first_do_not_arrive()
    {
        ProducerId producer = await BeginAsync();
        await _bench.DoneAsync(Coordinator.EndAsync(First, producer, 0, commit: true));

        Task<ErrorCode> second = Coordinator.AddAsync(First, producer, 0, Accounts(1));
        _bench.Time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(ErrorCode.ConcurrentTransactions, await second);
    }

    [Fact]
    public async Task A_full_budget_for_producers_refuses_only_the_second_transaction()
    {
        _bench.Budgets.Producers.Configure(0);
        ProducerId producer = await BeginAsync();
        await _bench.DoneAsync(Coordinator.EndAsync(First, producer, 0, commit: true));

        Assert.Equal(ErrorCode.PolicyViolation, await Coordinator.AddAsync(First, producer, 0, Accounts(1)));
    }

    [Fact]
    public async Task A_budget_that_fills_later_does_not_refuse_a_running_producer()
    {
        ProducerId producer = await BeginAsync();
        await _bench.DoneAsync(Coordinator.EndAsync(First, producer, 0, commit: true));
        await Eventually.HoldsAsync(() => _bench.Markers.Waiting == 1);
        _bench.Markers.Answer(EndOutcome.Ended);
        _bench.Budgets.Producers.Configure(0);

        Assert.Equal(ErrorCode.None, await _bench.DoneAsync(Coordinator.AddAsync(First, producer, 0, Accounts(1))));
    }

    [Fact]
    public async Task Ids_are_evicted_before_the_budget_is_full()
    {
        for (int checkpoint = 1; _bench.Budgets.TransactionalIds.Used < Limit * 9 / 10; checkpoint++)
            await InitAsync($"sink-0-{checkpoint}");

        new IdEvictor(_bench.Cluster, _bench.Resources).Step(() => [Coordinator]);
        _bench.Commit();

        Assert.Null(Coordinator.Find(First).State);
    }

    [Fact]
    public async Task No_marker_is_sent_without_its_read_barrier()
    {
        await BeginAsync();
        using var deposed = new CancellationTokenSource();

        Task ending = _bench.Resources.Markers.EndAsync(
            Coordinator.Find(First).State!, new Term(1), FailAsync, deposed.Token);

        await Eventually.HoldsAsync(() => ending.IsCompleted || _bench.Markers.Waiting > 0);
        Assert.Empty(_bench.Markers.Wishes);

        async Task<bool> FailAsync()
        {
            await deposed.CancelAsync();
            return false;
        }
    }

    [Fact]
    public async Task A_coordinator_that_may_be_deposed_verifies_no_write()
    {
        VerificationReply reply = Coordinator.Verify(First, await BeginAsync(), 0, Accounts(1)[0]);
        Assert.Equal(reply, await Coordinator.ConfirmAsync(Task.FromResult(reply)));

        _bench.Group.IsCutOff = true;

        Assert.Equal((short)ErrorCode.NotCoordinator, (await Coordinator.ConfirmAsync(Task.FromResult(reply))).Error);
    }

    private Task<(ErrorCode Error, ProducerId Producer, short Epoch)> InitAsync(string id) =>
        _bench.DoneAsync(Coordinator.InitAsync(id, 60_000, null, CancellationToken.None));

    private async Task<ProducerId> BeginAsync()
    {
        (_, ProducerId producer, _) = await InitAsync(First);
        Assert.Equal(ErrorCode.None, await _bench.DoneAsync(Coordinator.AddAsync(First, producer, 0, Accounts(1))));
        return producer;
    }
}
