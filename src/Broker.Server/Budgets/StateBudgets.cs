using Broker.Server.Configuration;

namespace Broker.Server.Budgets;

/// <summary>A broker's budgets for the state that clients create (docs/limits.md).</summary>
internal sealed class StateBudgets
{
    public StateBudgets(long heapBytes = long.MaxValue, IReadOnlyDictionary<string, long>? configured = null)
    {
        StateBudget total = Create(BudgetSettings.Budgets[0], null);
        All = [total, .. BudgetSettings.Budgets.Skip(1).Select(definition => Create(definition, total))];

        StateBudget Create(BudgetDefinition definition, StateBudget? parent) => new(
            definition,
            configured?.TryGetValue(definition.Name, out long bytes) == true ? bytes : null,
            heapBytes,
            parent);
    }

    public IReadOnlyList<StateBudget> All { get; }

    public StateBudget Groups => field ??= Named("groups");

    public StateBudget Members => field ??= Named("members");

    public StateBudget TransactionalIds => field ??= Named("transactional_ids");

    public StateBudget OpenTransactions => field ??= Named("open_transactions");

    public StateBudget Producers => field ??= Named("producers");

    public StateBudget AbortedTransactions => field ??= Named("aborted_transactions");

    public StateBudget SharePartitions => field ??= Named("share_partitions");

    public StateBudget ShareState => field ??= Named("share_state");

    public StateBudget Replicas => field ??= Named("replicas");

    public StateBudget Metadata => field ??= Named("metadata");

    public StateBudget Access => field ??= Named("access");

    private StateBudget Named(string name) => All.Single(budget => budget.Name == name);
}
