using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>The <c>group.streams.*</c> settings.</summary>
internal static class StreamsSettings
{
    public static readonly SettingTable Table = new();

    private static readonly SettingSection<StreamsGroupOptions> Section =
        new(Table, o => o.Groups.Streams, (o, v) => o with { Groups = o.Groups with { Streams = v } });

    public static readonly Setting<int> Session = SettingKind.Integer(
        "group.streams.session.timeout.ms", 45_000, 1, int.MaxValue,
        "The default session timeout of streams group members (KIP-1071).")
        .Declare(Section, (o, v) => o with { SessionTimeout = TimeSpan.FromMilliseconds(v) }, Local);

    public static readonly Setting<int> Heartbeat = SettingKind.Integer(
        "group.streams.heartbeat.interval.ms", 5_000, 1, int.MaxValue,
        "The default heartbeat interval of streams group members; less than their session timeout.")
        .Declare(Section, (o, v) => o with { HeartbeatInterval = TimeSpan.FromMilliseconds(v) }, Local);

    public static readonly Setting<int> InitialDelay = SettingKind.Integer(
        "group.streams.initial.rebalance.delay.ms", 3_000, 0, int.MaxValue,
        "How long an empty streams group waits for more members before it assigns tasks.")
        .Declare(Section, (o, v) => o with { InitialRebalanceDelay = TimeSpan.FromMilliseconds(v) }, Local);

    public static readonly Setting<int> MaxSize = SettingKind.Integer(
        "group.streams.max.size", int.MaxValue, 1, int.MaxValue,
        "The maximum number of members in a streams group.")
        .Declare(Section, (o, v) => o with { MaxSize = v }, MustAgree(o => o.Groups.Streams.MaxSize));

    public static readonly Setting<int> Standbys = SettingKind.Integer(
        "group.streams.num.standby.replicas", 0, 0, int.MaxValue,
        "The default number of standby copies of each stateful task.")
        .Declare(Section, (o, v) => o with { StandbyReplicas = v }, MustAgree(o => o.Groups.Streams.StandbyReplicas));

    public static readonly Setting<int> MaxStandbys = SettingKind.Integer(
        "group.streams.max.standby.replicas", 2, 0, int.MaxValue,
        "The maximum of a group's `streams.num.standby.replicas`.")
        .Declare(
            Section, (o, v) => o with { MaxStandbyReplicas = v }, MustAgree(o => o.Groups.Streams.MaxStandbyReplicas));

    public static void Check(StreamsGroupOptions options, SettingErrors errors)
    {
        BrokerOptionsRules.Below(Heartbeat, options.HeartbeatInterval, Session, options.SessionTimeout, errors);
        if (options.StandbyReplicas > options.MaxStandbyReplicas)
        {
            errors.Add(Standbys.Key, $"found {options.StandbyReplicas}; must be at most {MaxStandbys.Key}, which is "
                + $"{options.MaxStandbyReplicas}.");
        }
    }
}
