using Broker.Metadata;
using Broker.Model.Balancing;
using Broker.Server.Configuration.Live;
using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>The settings of the balancer. The metadata leader's values apply, and all are dynamic.</summary>
internal static class BalancerSettings
{
    public const string EnableKey = "balancer.enable", PausedKey = "balancer.paused";

    private static readonly BalancerOptions Defaults = new();

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<BalancerOptions> Section =
        new(Table, o => o.Balancer, (o, v) => o with { Balancer = v });

    public static readonly Setting<string> Enable = new Setting<string>(
        EnableKey, "auto", "true, false, auto",
        "Whether the [balancer](balancing.md) runs. `auto`: unless the cluster began before release 1.0.0.",
        text => text == "auto" || bool.TryParse(text, out _) ? text : null)
        .Declare(
            Section, (o, v) => o with { IsEnabled = SettingKind.FlagOrNull(v) }, MustAgree(o => o.Balancer.IsEnabled),
            DynamicScope.ClusterWide);

    public static readonly Setting<bool> Paused = SettingKind.Flag(
        PausedKey, false, "Whether the balancer starts no moves and replaces no voters.")
        .Declare(
            Section, (o, v) => o with { IsPaused = v }, MustAgree(o => o.Balancer.IsPaused), DynamicScope.ClusterWide);

    public static readonly Setting<TimeSpan> Delay = SettingKind.Milliseconds(
        "balancer.delay.ms", (long)Defaults.Delay.TotalMilliseconds, 0, int.MaxValue,
        "How long an imbalance must last, with no broker joining or leaving, before it is corrected.")
        .Declare(Section, (o, v) => o with { Delay = v }, Local, DynamicScope.ClusterWide);

    public static readonly Setting<TimeSpan> VoterDelay = SettingKind.Milliseconds(
        "balancer.voter.delay.ms", (long)Defaults.VoterDelay.TotalMilliseconds, 1_000, int.MaxValue,
        "After a metadata voter is down for this long, an observer replaces it.")
        .Declare(Section, (o, v) => o with { VoterDelay = v }, Local, DynamicScope.ClusterWide);

    public static readonly Setting<int> ConcurrentMoves = SettingKind.Integer(
        "balancer.concurrent.moves", Defaults.ConcurrentMoves, 1, int.MaxValue,
        "The balancer starts a copy only while fewer reassignments than this are running in the cluster.")
        .Declare(Section, (o, v) => o with { ConcurrentMoves = v }, Local, DynamicScope.ClusterWide);

    public static readonly Setting<int> DiskThreshold = SettingKind.Integer(
        "balancer.disk.threshold.percent", Defaults.DiskThresholdPercent, 20, 99,
        "New partitions avoid a disk that is fuller than this, and the balancer moves replicas off it.")
        .Declare(Section, (o, v) => o with { DiskThresholdPercent = v }, Local, DynamicScope.ClusterWide);

    private static readonly Setting<bool> InMaintenance = SettingKind.Flag(
        ClusterImage.MaintenanceConfig, false, "Whether the broker is in maintenance mode.");

    /// <summary>Never in a file: other brokers read it from the metadata.</summary>
    public static DynamicSetting Maintenance { get; } =
        DynamicSetting.StoredOnly(InMaintenance, DynamicScope.PerBroker);
}

internal sealed record BalancerOptions
{
    /// <summary>A broker whose size is this close to the mean counts as balanced.</summary>
    private const long NegligibleBytes = 64 << 20;

    /// <summary>Null: on, unless the cluster began before release 1.0.0.</summary>
    public bool? IsEnabled { get; init; }

    public bool IsPaused { get; init; }

    public TimeSpan Delay { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan VoterDelay { get; init; } = TimeSpan.FromMinutes(10);

    public int ConcurrentMoves { get; init; } = 8;

    public int DiskThresholdPercent { get; init; } = 80;

    public BalanceLimits Limits =>
        new() { DiskThreshold = DiskThresholdPercent / 100.0, NegligibleBytes = NegligibleBytes };

    public bool IsOn(ClusterImage image) => IsEnabled ?? image.BalancesByDefault;

    public bool IsActive(ClusterImage image) => IsOn(image) && !IsPaused;
}
