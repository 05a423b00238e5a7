using Broker.Server.Budgets;
using Xunit;

namespace Broker.Server.Tests.Budgets;

public sealed class StateBudgetTests
{
    private const long AbovePartitionLimit = 200L << 20;

    private readonly StateBudgets _budgets = new(heapBytes: 16L << 30);

    [Fact]
    public void The_limit_of_a_partition_does_not_apply_to_cluster_state() => Assert.All(
        [_budgets.Replicas, _budgets.Metadata, _budgets.Access],
        budget => Assert.Null(budget.Admit(AbovePartitionLimit, isExisting: false, used: 0)));

    [Fact]
    public void The_limit_of_a_partition_applies_to_its_state() => Assert.Contains(
        "is full in this partition", _budgets.Groups.Admit(AbovePartitionLimit, isExisting: false, inPartition: 0));

    [Fact]
    public void Cluster_state_is_refused_above_its_budget() =>
        Assert.Contains("is full", _budgets.Replicas.Admit(_budgets.Replicas.Limit + 1, isExisting: false, used: 0));
}
