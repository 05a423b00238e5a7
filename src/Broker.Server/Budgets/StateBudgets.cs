using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Server.Configuration;

namespace Broker.Server.Budgets;

/// <summary>A broker's budgets for the state that clients create (docs/reference/limits.md).</summary>
internal sealed class StateBudgets
{
    private object? _acls;

    public StateBudgets(long heapBytes = long.MaxValue, IReadOnlyDictionary<string, long>? configured = null)
    {
        var total = new StateBudget(BudgetSettings.Budgets[0], heapBytes, null);
        All = [total, .. BudgetSettings.Budgets.Skip(1).Select(each => new StateBudget(each, heapBytes, total))];
        Stored = new StoredState(heapBytes, total);
        NewProducers = new NewEntries(Named("producers"));
        NewGroups = new NewNames(Named("groups"), Named("members"));
        NewTransactionalIds = new NewNames(Named("transactional_ids"));
        Configure(configured);
    }

    public IReadOnlyList<StateBudget> All { get; }

    public StoredState Stored { get; }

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

    public NewEntries NewProducers { get; }

    public NewNames NewGroups { get; }

    public NewNames NewTransactionalIds { get; }

    public PrefixPrincipals TopicPrincipals { get; private set; } = new([], AclResourceType.Topic);

    public PrefixPrincipals GroupPrincipals { get; private set; } = new([], AclResourceType.Group);

    /// <summary>Attributes owners to principals. One caller at a time.</summary>
    public void Attribute(AccessRules rules)
    {
        if (ReferenceEquals(rules.Acls, _acls))
            return;

        Difference<AclBinding>? change = _acls is null ? null : rules.AclsSince(_acls);
        _acls = rules.Acls;
        TopicPrincipals = Apply(AclResourceType.Topic, Producers, AbortedTransactions, ShareState) ?? TopicPrincipals;
        GroupPrincipals = Apply(AclResourceType.Group, Groups, Members, SharePartitions) ?? GroupPrincipals;
        Apply(AclResourceType.TransactionalId, TransactionalIds, OpenTransactions);

        // A new attribution reads all ACLs and owners again, so the old one stays unless the change concerns it.
        PrefixPrincipals? Apply(AclResourceType type, params StateBudget[] budgets)
        {
            if (change?.Removed.Concat(change.Added).Any(acl => PrefixPrincipals.Attributes(acl, type)) == false)
                return null;
            var principals = new PrefixPrincipals(rules.Acls, type);
            Array.ForEach(budgets, budget => budget.Attribute(principals));
            return principals;
        }
    }

    /// <param name="sizes">By name. A budget that is not listed gets its share of the heap.</param>
    public void Configure(IReadOnlyDictionary<string, long>? sizes)
    {
        foreach (StateBudget budget in All)
            budget.Configure(sizes?.TryGetValue(budget.Name, out long bytes) == true ? bytes : null);
    }

    private StateBudget Named(string name) => All.Single(budget => budget.Name == name);
}
