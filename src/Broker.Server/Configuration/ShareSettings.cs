using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>The <c>group.share.*</c> settings.</summary>
internal static class ShareSettings
{
    public const int DefaultMaxLocks = 100_000;

    private static readonly Setting<int> Session = SettingKind.Integer(
        "group.share.session.timeout.ms", 45_000, 1, int.MaxValue,
        "The default session timeout of share group members.");

    private static readonly Setting<int> Heartbeat = SettingKind.Integer(
        "group.share.heartbeat.interval.ms", 5_000, 1, int.MaxValue,
        "The default heartbeat interval of share group members; less than their session timeout.");

    private static readonly Setting<int> LockDuration = SettingKind.Integer(
        "group.share.record.lock.duration.ms", 30_000, 1, int.MaxValue,
        "The default time that a share consumer has to acknowledge or renew a record.");

    private static readonly Setting<int> DeliveryLimit = SettingKind.Integer(
        "group.share.delivery.count.limit", 5, 1, 1_000,
        "The default maximum number of deliveries of a record in a share group.");

    private static readonly Setting<int> RecordLocks = SettingKind.Integer(
        "group.share.partition.max.record.locks", 2_000, 1, 1_000_000,
        "The default maximum number of locked records per share group and partition.");

    private static readonly Setting<int> MaxSize = SettingKind.Integer(
        "group.share.max.size", 200, 1, 1_000,
        "The maximum number of members in a share group.");

    public static readonly Setting<int> MaxSessions = SettingKind.Integer(
        "group.share.max.share.sessions", 2_000, 1, int.MaxValue,
        "The maximum number of share sessions on a broker.");

    private static readonly BoundSettings[] Bounds =
    [
        Bound(new(ShareConfigTable.SessionTimeoutMs, 1, 3_600_000), limit: int.MaxValue),
        Bound(new(ShareConfigTable.HeartbeatIntervalMs, 1, 3_600_000), limit: int.MaxValue),
        Bound(new(ShareConfigTable.LockDurationMs, 100, 3_600_000), limit: int.MaxValue),
        Bound(new(ShareConfigTable.DeliveryCountLimit, 1, 100), limit: 1_000),
        Bound(new(ShareConfigTable.MaxRecordLocks, 1, DefaultMaxLocks), limit: 1_000_000),
    ];

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        Session, Heartbeat, LockDuration, DeliveryLimit, RecordLocks, MaxSize, MaxSessions,
        .. Bounds.SelectMany(bound => new[] { bound.Min, bound.Max }),
    ];

    public static ShareGroupOptions Read(SettingValues values) => new()
    {
        Defaults = new ShareGroupConfig
        {
            SessionTimeout = TimeSpan.FromMilliseconds(values.Get(Session)),
            HeartbeatInterval = TimeSpan.FromMilliseconds(values.Get(Heartbeat)),
            LockDuration = TimeSpan.FromMilliseconds(values.Get(LockDuration)),
            DeliveryCountLimit = values.Get(DeliveryLimit),
            MaxRecordLocks = values.Get(RecordLocks),
        },
        MaxSize = values.Get(MaxSize),
        MaxSessions = values.Get(MaxSessions),
        Bounds =
            [.. Bounds.Select(each => new ShareConfigBounds(each.Config, values.Get(each.Min), values.Get(each.Max)))],
    };

    public static void Check(ShareGroupOptions options, List<string> errors)
    {
        BrokerOptionsRules.Below(
            Heartbeat, options.Defaults.HeartbeatInterval, Session, options.Defaults.SessionTimeout, errors);
        foreach (ShareConfigBounds bounds in options.Bounds.Where(bounds => bounds.Min > bounds.Max))
            errors.Add($"{bounds.MinKey}: found {bounds.Min}; must be at most {bounds.MaxKey}, which is {bounds.Max}.");
    }

    private static BoundSettings Bound(ShareConfigBounds bounds, int limit) => new(
        bounds.Config,
        SettingKind.Integer(bounds.MinKey, bounds.Min, 1, limit, $"The minimum of a group's `{bounds.Config}`."),
        SettingKind.Integer(bounds.MaxKey, bounds.Max, 1, limit, $"The maximum of a group's `{bounds.Config}`."));

    private sealed record BoundSettings(string Config, Setting<int> Min, Setting<int> Max);
}
