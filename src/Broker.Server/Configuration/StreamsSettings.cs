namespace Broker.Server.Configuration;

/// <summary>The <c>group.streams.*</c> settings.</summary>
internal static class StreamsSettings
{
    private static readonly Setting<int> Session = SettingKind.Integer(
        "group.streams.session.timeout.ms", 45_000, 1, int.MaxValue,
        "The default session timeout of streams group members (KIP-1071).");

    private static readonly Setting<int> Heartbeat = SettingKind.Integer(
        "group.streams.heartbeat.interval.ms", 5_000, 1, int.MaxValue,
        "The default heartbeat interval of streams group members; less than their session timeout.");

    private static readonly Setting<int> InitialDelay = SettingKind.Integer(
        "group.streams.initial.rebalance.delay.ms", 3_000, 0, int.MaxValue,
        "How long an empty streams group waits for more members before it assigns tasks.");

    private static readonly Setting<int> MaxSize = SettingKind.Integer(
        "group.streams.max.size", int.MaxValue, 1, int.MaxValue,
        "The maximum number of members in a streams group.");

    private static readonly Setting<int> Standbys = SettingKind.Integer(
        "group.streams.num.standby.replicas", 0, 0, int.MaxValue,
        "The default number of standby copies of each stateful task.");

    private static readonly Setting<int> MaxStandbys = SettingKind.Integer(
        "group.streams.max.standby.replicas", 2, 0, int.MaxValue,
        "The maximum of a group's `streams.num.standby.replicas`.");

    public static IReadOnlyList<SettingDefinition> All { get; } =
        [Session, Heartbeat, InitialDelay, MaxSize, Standbys, MaxStandbys];

    public static StreamsGroupOptions Read(SettingValues values) => new()
    {
        SessionTimeout = TimeSpan.FromMilliseconds(values.Get(Session)),
        HeartbeatInterval = TimeSpan.FromMilliseconds(values.Get(Heartbeat)),
        InitialRebalanceDelay = TimeSpan.FromMilliseconds(values.Get(InitialDelay)),
        MaxSize = values.Get(MaxSize),
        StandbyReplicas = values.Get(Standbys),
        MaxStandbyReplicas = values.Get(MaxStandbys),
    };

    public static void Check(StreamsGroupOptions options, List<string> errors)
    {
        BrokerOptionsRules.Below(Heartbeat, options.HeartbeatInterval, Session, options.SessionTimeout, errors);
        if (options.StandbyReplicas > options.MaxStandbyReplicas)
        {
            errors.Add($"{Standbys.Key}: found {options.StandbyReplicas}; must be at most {MaxStandbys.Key}, which is "
                + $"{options.MaxStandbyReplicas}.");
        }
    }
}
