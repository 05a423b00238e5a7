using Broker.Metadata;
using Broker.Model.Balancing;
using Broker.Server.Configuration.Live;

namespace Broker.Server.Configuration;

/// <summary>The settings of the balancer. The metadata leader's values apply, and all are dynamic.</summary>
internal static class BalancerSettings
{
    public const string EnableKey = "balancer.enable", PausedKey = "balancer.paused";

    private static readonly BalancerOptions Defaults = new();

    private static readonly Setting<string> Enable = new(
        EnableKey, "auto", "true, false, auto",
        "Whether the [balancer](balancing.md) runs. `auto`: unless the cluster was upgraded from an older release.",
        text => text == "auto" || bool.TryParse(text, out _) ? text : null);

    private static readonly Setting<bool> Paused = SettingKind.Flag(
        PausedKey, false, "Whether the balancer starts no moves and replaces no voters.");

    private static readonly Setting<TimeSpan> Delay = SettingKind.Milliseconds(
        "balancer.delay.ms", (long)Defaults.Delay.TotalMilliseconds, 0, int.MaxValue,
        "How long an imbalance must last, with no broker joining or leaving, before it is corrected.");

    private static readonly Setting<TimeSpan> VoterDelay = SettingKind.Milliseconds(
        "balancer.voter.delay.ms", (long)Defaults.VoterDelay.TotalMilliseconds, 1_000, int.MaxValue,
        "After a metadata voter is down for this long, an observer replaces it.");

    private static readonly Setting<int> ConcurrentMoves = SettingKind.Integer(
        "balancer.concurrent.moves", Defaults.ConcurrentMoves, 1, int.MaxValue,
        "The balancer starts a copy only while fewer reassignments than this are running in the cluster.");

    private static readonly Setting<int> DiskThreshold = SettingKind.Integer(
        "balancer.disk.threshold.percent", Defaults.DiskThresholdPercent, 20, 99,
        "New partitions avoid a disk that is fuller than this, and the balancer moves replicas off it.");

    private static readonly Setting<long> MinImbalance = SettingKind.Long(
        "balancer.min.imbalance.bytes", Defaults.MinImbalanceBytes, 1 << 20, long.MaxValue,
        "A broker whose size is this close to the mean counts as balanced, even if that exceeds 10%.");

    private static readonly Setting<bool> InMaintenance = SettingKind.Flag(
        ClusterImage.MaintenanceConfig, false, "Whether the broker is in maintenance mode.");

    public static IReadOnlyList<SettingDefinition> All { get; } =
        [Enable, Paused, Delay, VoterDelay, ConcurrentMoves, DiskThreshold, MinImbalance];

    public static IReadOnlyList<DynamicSetting> Dynamic { get; } =
    [
        Of(Enable, (options, value) => options with { IsEnabled = EnabledOf(value) }),
        Of(Paused, (options, value) => options with { IsPaused = value }),
        Of(Delay, (options, value) => options with { Delay = value }),
        Of(VoterDelay, (options, value) => options with { VoterDelay = value }),
        Of(ConcurrentMoves, (options, value) => options with { ConcurrentMoves = value }),
        Of(DiskThreshold, (options, value) => options with { DiskThresholdPercent = value }),
        Of(MinImbalance, (options, value) => options with { MinImbalanceBytes = value }),
    ];

    /// <summary>Never in a file: other brokers read it from the metadata.</summary>
    public static DynamicSetting Maintenance { get; } =
        DynamicSetting.Of(InMaintenance, (options, _) => options).From(FeatureLevel.Balancer);

    public static BalancerOptions Read(SettingValues values) => new()
    {
        IsEnabled = EnabledOf(values.Get(Enable)),
        IsPaused = values.Get(Paused),
        Delay = values.Get(Delay),
        VoterDelay = values.Get(VoterDelay),
        ConcurrentMoves = values.Get(ConcurrentMoves),
        DiskThresholdPercent = values.Get(DiskThreshold),
        MinImbalanceBytes = values.Get(MinImbalance),
    };

    private static bool? EnabledOf(string? text) => bool.TryParse(text, out bool isEnabled) ? isEnabled : null;

    private static DynamicSetting Of<T>(Setting<T> setting, Func<BalancerOptions, T, BalancerOptions> with) =>
        DynamicSetting.Of(setting, (options, value) => options with { Balancer = with(options.Balancer, value) }, true)
            .From(FeatureLevel.Balancer);
}

internal sealed record BalancerOptions
{
    /// <summary>Null: on, unless the cluster was upgraded.</summary>
    public bool? IsEnabled { get; init; }

    public bool IsPaused { get; init; }

    public TimeSpan Delay { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan VoterDelay { get; init; } = TimeSpan.FromMinutes(10);

    public int ConcurrentMoves { get; init; } = 8;

    public int DiskThresholdPercent { get; init; } = 80;

    public long MinImbalanceBytes { get; init; } = 64 << 20;

    public BalanceLimits Limits =>
        new() { DiskThreshold = DiskThresholdPercent / 100.0, NegligibleBytes = MinImbalanceBytes };

    public bool IsOn(ClusterImage image) =>
        image.Level >= FeatureLevel.Balancer && (IsEnabled ?? image.BalancesByDefault);

    public bool IsActive(ClusterImage image) => IsOn(image) && !IsPaused;
}
