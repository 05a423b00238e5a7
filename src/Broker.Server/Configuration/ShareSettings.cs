using Broker.Metadata;
using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>The <c>group.share.*</c> settings.</summary>
internal static class ShareSettings
{
    public const int DefaultMaxLocks = 100_000;

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<ShareGroupOptions> Section =
        new(Table, o => o.Groups.Share, (o, v) => o with { Groups = o.Groups with { Share = v } });

    private static readonly SettingSection<QueueRules> OfDefaults = new(
        Table,
        o => o.Groups.Share.Defaults,
        (o, v) => o with { Groups = o.Groups with { Share = o.Groups.Share with { Defaults = v } } });

    public static readonly Setting<int> Session = SettingKind.Integer(
        "group.share.session.timeout.ms", 45_000, 1, int.MaxValue,
        "The default session timeout of share group members.")
        .Declare(OfDefaults, (o, v) => o with { SessionTimeout = TimeSpan.FromMilliseconds(v) }, Local);

    public static readonly Setting<int> Heartbeat = SettingKind.Integer(
        "group.share.heartbeat.interval.ms", 5_000, 1, int.MaxValue,
        "The default heartbeat interval of share group members; less than their session timeout.")
        .Declare(OfDefaults, (o, v) => o with { HeartbeatInterval = TimeSpan.FromMilliseconds(v) }, Local);

    public static readonly Setting<int> LockDuration = SettingKind.Integer(
        "group.share.record.lock.duration.ms", 30_000, 1, int.MaxValue,
        "The default time that a share consumer has to acknowledge or renew a record.")
        .Declare(
            OfDefaults, (o, v) => o with { LockDuration = TimeSpan.FromMilliseconds(v) },
            MustAgree(o => o.Groups.Share.Defaults.LockDuration));

    public static readonly Setting<int> DeliveryLimit = SettingKind.Integer(
        "group.share.delivery.count.limit", 5, 1, 1_000,
        "The default maximum number of deliveries of a record in a share group.")
        .Declare(
            OfDefaults, (o, v) => o with { DeliveryCountLimit = v },
            CanDiscard(
                o => o.Groups.Share.Defaults.DeliveryCountLimit,
                DiscardRule.LimitOf(ShareConfigTable.DeliveryCountLimit)));

    public static readonly Setting<int> RecordLocks = SettingKind.Integer(
        "group.share.partition.max.record.locks", 2_000, 1, 1_000_000,
        "The default maximum number of locked records per share group and partition.")
        .Declare(OfDefaults, (o, v) => o with { MaxRecordLocks = v }, Local);

    public static readonly Setting<int> MaxSize = SettingKind.Integer(
        "group.share.max.size", 200, 1, 1_000,
        "The maximum number of members in a share group.")
        .Declare(Section, (o, v) => o with { MaxSize = v }, MustAgree(o => o.Groups.Share.MaxSize));

    public static readonly Setting<int> MaxSessions = SettingKind.Integer(
        "group.share.max.share.sessions", 2_000, 1, int.MaxValue,
        "The maximum number of share sessions on a broker.")
        .Declare(Section, (o, v) => o with { MaxSessions = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<int>[] Bounds =
    [
        .. Bound(new(ShareConfigTable.SessionTimeoutMs, 1, 3_600_000), limit: int.MaxValue, MustAgree),
        .. Bound(new(ShareConfigTable.HeartbeatIntervalMs, 1, 3_600_000), limit: int.MaxValue, MustAgree),
        .. Bound(new(ShareConfigTable.LockDurationMs, 100, 3_600_000), limit: int.MaxValue, MustAgree),
        .. Bound(
            new(ShareConfigTable.DeliveryCountLimit, 1, 100), limit: 1_000,
            read => CanDiscard(read, DiscardRule.LimitOf(ShareConfigTable.DeliveryCountLimit))),
        .. Bound(new(ShareConfigTable.MaxRecordLocks, 1, DefaultMaxLocks), limit: 1_000_000, MustAgree),
    ];

    public static void Check(ShareGroupOptions options, SettingErrors errors)
    {
        BrokerOptionsRules.Below(
            Heartbeat, options.Defaults.HeartbeatInterval, Session, options.Defaults.SessionTimeout, errors);
        foreach (ShareConfigBounds bounds in options.Bounds.Where(bounds => bounds.Min > bounds.Max))
            errors.Add(bounds.MinKey, $"found {bounds.Min}; must be at most {bounds.MaxKey}, which is {bounds.Max}.");
    }

    private static Setting<int>[] Bound(
        ShareConfigBounds bounds, int limit, Func<Func<BrokerOptions, object?>, SettingRole> role)
    {
        SettingSection<ShareConfigBounds> section = new(
            Table, Of, (o, v) => o with { Groups = o.Groups with { Share = With(o.Groups.Share, v) } });
        return
        [
            SettingKind.Integer(bounds.MinKey, bounds.Min, 1, limit, $"The minimum of a group's `{bounds.Config}`.")
                .Declare(section, (o, v) => o with { Min = v }, role(o => Of(o).Min)),
            SettingKind.Integer(bounds.MaxKey, bounds.Max, 1, limit, $"The maximum of a group's `{bounds.Config}`.")
                .Declare(section, (o, v) => o with { Max = v }, role(o => Of(o).Max)),
        ];

        ShareConfigBounds Of(BrokerOptions options) => options.Groups.Share.BoundsOf(bounds.Config) ?? bounds;

        static ShareGroupOptions With(ShareGroupOptions share, ShareConfigBounds changed) =>
            share with { Bounds = [.. share.Bounds.Where(each => each.Config != changed.Config), changed] };
    }
}
