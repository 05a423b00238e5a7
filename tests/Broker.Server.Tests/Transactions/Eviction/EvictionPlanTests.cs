using Broker.Model;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Eviction;
using Xunit;
using static Broker.Server.Transactions.TransactionStatus;

namespace Broker.Server.Tests.Transactions.Eviction;

public sealed class EvictionPlanTests
{
    private readonly List<TransactionState> _states = [];

    private long Used => _states.Sum(state => TransactionBudget.SizeOf(state.Id));

    [Theory]
    [InlineData("orders-sink-3-17", "orders-sink-")]
    [InlineData("0b1c4e5f-8a9b-2026-0-0", "0b1c4e5f-8a9b-2026-")]
    [InlineData("sink_3_0017", "sink_")]
    [InlineData("sink7-100", "sink7-")]
    [InlineData("payments-99", null)]
    [InlineData("payments-0100", null)]
    [InlineData("payments100", null)]
    [InlineData("payments-", null)]
    [InlineData("100", null)]
    [InlineData("sink-0-99999999999999999999", null)]
    [InlineData("__routed-1-200", null)]
    public void Only_an_id_that_ends_in_a_counter_belongs_to_a_job(string id, string? job) =>
        Assert.Equal(job, CheckpointId.Parse(id)?.Job);

    [Fact]
    public void Unfinished_reused_and_recent_ids_are_not_superseded()
    {
        TransactionStatus[] statuses = [Ongoing, PrepareCommit, PrepareAbort, Empty, CompleteAbort, CompleteCommit];
        foreach ((int index, TransactionStatus status) in statuses.Index())
            Add("sink-0", index, 1, status);
        _states[^1] = _states[^1] with { IsReused = true };
        Add("sink-1", 0, 2);
        Add("sink-0", 6, 11);

        Assert.Equal(["sink-0-3", "sink-0-4", "sink-0-6"], Superseded());
    }

    [Fact]
    public void Failed_checkpoints_do_not_supersede_the_last_completed_one()
    {
        Add("sink-0", 1, 1);
        Add("sink-0", 2, 500, CompleteAbort);

        Assert.Equal("sink-0-2", Superseded()[0]);
    }

    [Fact]
    public void An_earlier_run_does_not_supersede_a_job_that_has_started_over()
    {
        Add("sink-0", 5000, 10);
        Add("sink-0", 1, 11);

        Assert.Equal(["sink-0-1"], Superseded());
    }

    [Fact]
    public void The_largest_jobs_lose_their_oldest_ids()
    {
        Add("worker", 0, 300);
        Add("ended-0", 1000, 2000);
        Add("going-0", 1000, 1500);
        long limit = Used;

        HashSet<TransactionState> evicted = [.. Choose()];
        _states.RemoveAll(evicted.Contains);

        ILookup<char, string> left = _states.ToLookup(state => state.Id[0], state => state.Id);
        Assert.Equal(300, left['w'].Count());
        Assert.InRange(left['e'].Count() - left['g'].Count(), -1, 1);
        Assert.Equal($"ended-0-{3000 - left['e'].Count()}", left['e'].First());
        Assert.InRange(Used, limit * 62 / 100, limit * 5 / 8);
    }

    [Fact]
    public void A_flood_of_other_names_evicts_nothing_of_a_small_application()
    {
        Add("worker", 0, 200);
        for (int i = 0; i < 2000; i++)
            Add($"flood{i}", 1, 1);

        Assert.Empty(Choose());
    }

    [Fact]
    public void Commits_that_were_pending_in_one_checkpoint_do_not_supersede_each_other()
    {
        Add("sink-0", 101, 15);

        Assert.Empty(EvictionPlan.Superseded(_states.Select(state => state with { UpdatedAt = state.UpdatedAt + 15 })));
    }

    [Fact]
    public void The_ids_between_open_transactions_stay_for_a_restart_to_probe()
    {
        Add("sink-0", 101, 1, Ongoing);
        Add("sink-0", 102, 38, Empty);
        Add("sink-0", 140, 1, Ongoing);

        Assert.Empty(Superseded());
    }

    [Fact]
    public void Many_finished_runs_shrink_after_an_hour_and_keep_their_last_commits()
    {
        Add("payments-0", 1, 9);
        for (int run = 0; run < 100; run++)
            Add($"run-{run}-0", 1, 9);
        Assert.Empty(Choose());

        List<TransactionState> evicted = Choose(now: 4_000_000);

        Assert.InRange(evicted.Count, 300, 400);
        Assert.All(evicted, state => Assert.Matches("^run.*[^9]$", state.Id));
    }

    private List<TransactionState> Choose(long now = 0) => EvictionPlan.Choose(_states, Used, now);

    private string[] Superseded() => [.. EvictionPlan.Superseded(_states).Select(state => state.Id)];

    private void Add(string series, int first, int count, TransactionStatus status = CompleteCommit)
    {
        foreach (int checkpoint in Enumerable.Range(first, count))
        {
            _states.Add(new($"{series}-{checkpoint}")
            {
                Producer = new ProducerId(_states.Count),
                Epoch = 0,
                Timeout = 1000,
                Status = status,
                Number = _states.Count,
                UpdatedAt = _states.Count,
            });
        }
    }
}
