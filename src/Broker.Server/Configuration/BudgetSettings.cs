namespace Broker.Server.Configuration;

/// <summary>The sizes of the budgets for state that clients create.</summary>
internal static class BudgetSettings
{
    /// <summary>Peers identify a budget by its position here, so new ones go last.</summary>
    public static IReadOnlyList<BudgetDefinition> Budgets { get; } =
    [
        new("total", 1, 2, "all state that clients create", "Reduce the largest state budgets"),
        new("groups", 1, 8, "groups and their offsets", "Delete unused groups, lower offsets.retention.minutes"),
        new("members", 1, 16, "group members and their assignments", "Stop unused consumers"),
        new("transactional_ids", 1, 32, "transactional ids", "Reuse ids, lower transactional.id.expiration.ms"),
        new("open_transactions", 1, 32, "partitions and offsets of open transactions", "End transactions sooner"),
        new("producers", 1, 16, "producer ids in partitions", "Reuse producers, lower producer.id.expiration.ms"),
        new("aborted_transactions", 1, 16, "indexes of aborted transactions",
            "Finalize the upgrade, delete old records"),
        new("share_partitions", 3, 32, "share groups in partitions", "Delete unused queues"),
        new("share_state", 1, 8, "the delivery state of queues", "Finish or delete the records of large queues"),
        new("replicas", 7, 16, "partition replicas", "Delete unused topics, add brokers"),
        new("metadata", 3, 32, "topics, their configs, group configs, exchanges and bindings",
            "Delete unused topics, group configs or bindings"),
        new("access", 1, 32, "ACLs, users and quotas", "Use prefixes, roles and default quotas"),
    ];

    public static SettingTable Table { get; } = DeclareAll();

    private static SettingTable DeclareAll()
    {
        var table = new SettingTable();
        foreach (BudgetDefinition budget in Budgets)
        {
            budget.Setting.Declare(
                table.Root, (o, v) => WithSize(o, budget.Name, v), SettingRole.Local,
                DynamicScope.PerBroker);
        }

        return table;
    }

    private static BrokerOptions WithSize(BrokerOptions options, string name, long bytes)
    {
        Dictionary<string, long> sizes = options.BudgetBytes?.ToDictionary() ?? [];
        if (bytes >= 0)
            sizes[name] = bytes;
        else
            sizes.Remove(name);
        return options with { BudgetBytes = sizes };
    }
}

internal sealed record BudgetDefinition(string Name, int Numerator, int Denominator, string Contents, string Remedy)
{
    public Setting<long> Setting { get; } = SettingKind.Long(
        $"budget.{Name.Replace('_', '.')}.bytes", -1, -1, long.MaxValue,
        $"The [budget](limits.md#client-state) for {Contents}; -1: {Numerator}/{Denominator} of the heap limit.");
}
