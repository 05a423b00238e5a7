using Broker.Simulation.Invariants.Clients;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>The queue scenario, and a violating history for each property of its checker.</summary>
public sealed class QueueTests
{
    private readonly List<string> _violations = [];
    private readonly QueueLedger _ledger;

    public QueueTests()
    {
        _ledger = new QueueLedger(_violations.Add);
        _ledger.Produced(_ledger.Add(due: 100));
    }

    [Fact]
    public void Queues_keep_their_guarantees_under_faults()
    {
        (int accepted, int deadLettered) = (0, 0);

        // In seed 64, a broker that has missed the group's config becomes the leader.
        Searches.RunWorlds<ClusterWorld>("queues", Search.Seeds(1).Prepend(64), world =>
        {
            accepted += world.Workload.Queues!.Ledger.Accepted;
            deadLettered += world.Workload.Queues.Ledger.DeadLettered;
        });

        Assert.True(accepted > 20 && deadLettered > 0, $"{accepted} accepted, {deadLettered} dead-lettered");
    }

    [Fact]
    public void Jobs_and_their_results_are_atomic_under_faults()
    {
        (int published, int aborted) = (0, 0);
        Searches.RunWorlds<ClusterWorld>("jobs", Search.Seeds(2), world =>
        {
            published += world.Workload.Queues!.Ledger.Results;
            aborted += world.Workload.Queues.Ledger.AbortedResults;
        });

        Assert.True(published > 5 && aborted > 0, $"{published} results published, {aborted} aborted");
    }

    [Theory]
    [InlineData(new long[] { 0 }, null)]
    [InlineData(new long[] { }, "missing")]
    [InlineData(new long[] { 0, 1 }, "another delivery")]
    [InlineData(new long[] { 2 }, "aborted")]
    public void The_checker_finds_a_result_that_is_missing_repeated_or_aborted(long[] visible, string? violation)
    {
        _ledger.Committing([_ledger.AddResult(0)], isConfirmed: true);
        _ledger.Committing([_ledger.AddResult(0)], isConfirmed: false);
        _ledger.AddResult(0);
        _ledger.Published(visible);
        Assert.Equal(violation is null ? 0 : 1, _violations.Count);
        Assert.All(_violations, found => Assert.Contains(violation!, found));
    }

    [Fact]
    public void The_checker_finds_a_lost_record()
    {
        _ledger.Drained(new HashSet<int> { 0 });
        _ledger.Drained(new HashSet<int>());
        Assert.Contains("is lost", Assert.Single(_violations));
    }

    [Fact]
    public void The_checker_finds_a_delivery_after_a_confirmed_accept()
    {
        _ledger.Acknowledged(0, QueueOutcome.Accept, 100, confirmed: null);
        _ledger.Delivered(At(110));
        _ledger.Acknowledged(0, QueueOutcome.Accept, 120, confirmed: 130);
        _ledger.Delivered(At(131));
        Assert.Contains("returned after", Assert.Single(_violations));
    }

    [Fact]
    public void The_checker_finds_two_locks_under_one_leader()
    {
        _ledger.Held(At(100), until: 900);
        _ledger.Held(At(150) with { LeaderEpoch = 2 }, until: 200);
        _ledger.Held(At(100 + QueueLedger.LockMs), until: 900);
        Assert.Empty(_violations);
        _ledger.Held(At(150), until: 200);
        Assert.Contains("locked twice", Assert.Single(_violations));
    }

    [Fact]
    public void The_checker_finds_a_delivery_before_the_delay_or_the_backoff_ends()
    {
        _ledger.Delivered(At(99));
        _ledger.Acknowledged(0, QueueOutcome.Release, 200, confirmed: 210);
        _ledger.Delivered(At(211));
        _ledger.Delivered(At(200 + QueueLedger.BackoffMs));
        Assert.Equal(2, _violations.Count);
        Assert.All(_violations, violation => Assert.Contains("early", violation));
    }

    [Fact]
    public void The_checker_finds_a_record_that_overtakes_one_of_its_group()
    {
        (int first, int second) = (_ledger.Add(due: 0, group: 1), _ledger.Add(due: 0, group: 1));
        _ledger.Delivered(At(10) with { Id = first, Offset = 1 });
        _ledger.Delivered(At(20) with { Id = second, Offset = 2 });
        Assert.Empty(_violations);
        _ledger.Delivered(At(30) with { Id = first, Offset = 1 });
        _ledger.Acknowledged(first, QueueOutcome.Accept, 40, confirmed: 50);
        Assert.Equal(2, _violations.Count(violation => violation.Contains("out of order")));
    }

    private static QueueDelivery At(long time) => new(0, 0, LeaderEpoch: 1, time, time);
}
