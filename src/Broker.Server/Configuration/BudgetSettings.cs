using Broker.Metadata;
using Broker.Server.Configuration.Live;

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

    public static IReadOnlyList<SettingDefinition> All { get; } = [.. Budgets.Select(budget => budget.Setting)];

    /// <summary>The settings that enlarge a budget or free its state.</summary>
    public static IReadOnlyList<DynamicSetting> Dynamic => field ??=
    [
        // Release 1.0.0 stores it without effect. Each replica expires on its own, so brokers need not agree.
        DynamicSetting.Of(Settings.ProducerIdExpiration, (options, value) =>
            options with { Topics = options.Topics with { ProducerIdExpiration = value } })
            .From(FeatureLevel.ExtendedConfigs),
        Of(Settings.TransactionalIdExpiration, (options, value) =>
            options with { Transactions = options.Transactions with { IdExpiration = value } }),
        Of(Settings.OffsetsRetention, (options, value) =>
            options with { Offsets = options.Offsets with { Retention = TimeSpan.FromMinutes(value) } }),
        Of(ShareSettings.MaxSessions, (options, value) =>
        {
            ShareGroupOptions share = options.Groups.Share with { MaxSessions = value };
            return options with { Groups = options.Groups with { Share = share } };
        }),
        Of(SchemaRegistrySettings.MaxBytes, (options, value) =>
            options with { SchemaRegistry = options.SchemaRegistry with { MaxBytes = value } }),
        .. Budgets.Select(budget => Of(budget.Setting, (options, value) => WithSize(options, budget.Name, value))),
    ];

    /// <summary>The sizes that are not left to be derived from the heap limit, by budget name.</summary>
    public static IReadOnlyDictionary<string, long> Read(SettingValues values) => Budgets
        .Select(budget => (budget.Name, Bytes: values.Get(budget.Setting))).Where(budget => budget.Bytes >= 0)
        .ToDictionary();

    private static DynamicSetting Of<T>(Setting<T> setting, Func<BrokerOptions, T, BrokerOptions> with) =>
        DynamicSetting.Of(setting, with).From(FeatureLevel.DynamicBudgets);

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
