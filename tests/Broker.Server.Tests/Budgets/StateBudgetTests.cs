using Broker.Server.Budgets;
using Xunit;

namespace Broker.Server.Tests.Budgets;

public sealed class StateBudgetTests
{
    private const long AbovePartitionLimit = 200L << 20;
    private const long Limit = 10_000;

    private readonly StateBudgets _budgets = new(heapBytes: 16L << 30);

    [Fact]
    public void The_limit_of_a_partition_does_not_apply_to_cluster_state() => Assert.All(
        [_budgets.Replicas, _budgets.Metadata, _budgets.Access],
        budget => Assert.Null(budget.AdmitMeasured("a", AbovePartitionLimit, isExisting: false, used: 0, () => 0)));

    [Fact]
    public void The_limit_of_a_partition_applies_to_its_state() => Assert.Contains(
        "is full in this partition", _budgets.Groups.Admit("a", AbovePartitionLimit, isExisting: false, (0, 0)));

    [Fact]
    public void A_partition_that_one_group_has_filled_admits_another()
    {
        var account = new BudgetAccount(_budgets.Groups);
        account.Add("large", 96L << 20);

        Assert.NotNull(account.Admit("large", 1000, isExisting: false));
        Assert.Null(account.Admit("small", 1000, isExisting: false));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1L << 36)]
    public void A_partition_near_its_limit_must_trim_its_aborts_however_large_the_budget(long? configured)
    {
        StateBudget budget = new StateBudgets(heapBytes: 1L << 40).AbortedTransactions;
        budget.Configure(configured);

        Assert.True(budget.IsPressedBy("topic", 90L << 20));
        Assert.False(budget.IsPressedBy("topic", 70L << 20));
    }

    [Fact]
    public void Cluster_state_is_refused_above_its_budget() => Assert.Contains(
        "is full", _budgets.Replicas.AdmitMeasured("a", _budgets.Replicas.Limit + 1, false, used: 0, () => 0));

    [Fact]
    public void Each_flood_leaves_some_of_the_reserve_and_existing_entries_keep_the_last_of_it()
    {
        StateBudget budget = Small();

        Assert.Equal([10_000, 1_667, 278], ((string[])["a", "b", "c"]).Select(owner => Fill(budget, owner, false)));
        for (int i = 0; i < 100; i++)
            Fill(budget, $"owner {i}", isExisting: false);

        Assert.Equal(Limit * 120 / 100, budget.Used);
        Assert.Equal(0, Fill(budget, "a", isExisting: true));
        Assert.InRange(Fill(budget, "c", isExisting: true), 1, Limit * 5 / 100);
        Assert.Contains("'a' has used its share", budget.Admit("a", 1, isExisting: false));
    }

    [Fact]
    public void A_full_peer_refuses_its_largest_owners()
    {
        (StateBudget leader, StateBudget follower) = (Small(), Small());
        Fill(follower, "flood", isExisting: false);

        leader.SetPeers(BudgetReport.Decode(BudgetReport.Encode([follower.Report()])));
        Assert.Contains("full on another broker", leader.Admit("flood", 1, isExisting: false));
        Assert.Null(leader.Admit("payments", 1, isExisting: false));
    }

    [Theory]
    [InlineData("payments", "payments")]
    [InlineData("prod.s3-sink-v2", "prod.s3-sink-v2")]
    [InlineData("console-consumer-7", "console-consumer-*")]
    [InlineData("app-7d4b9c8f6-xkqzp", "app-*")]
    [InlineData("worker1234", "worker*")]
    [InlineData("ab123456-0b1c-4e5f-8a9b-0c1d2e3f4a5b", "*")]
    [InlineData("", "")]
    public void Generated_names_have_one_owner(string name, string owner) =>
        Assert.Equal(owner, FairShare.OwnerOf(name));

    private static StateBudget Small() =>
        new StateBudgets(configured: new Dictionary<string, long> { ["groups"] = Limit }).Groups;

    private static long Fill(StateBudget budget, string owner, bool isExisting)
    {
        long before = budget.Used;
        while (budget.Allows(owner, 1, isExisting))
            budget.Add(owner, 1);
        return budget.Used - before;
    }
}
