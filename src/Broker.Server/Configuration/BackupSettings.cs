using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

internal sealed record BackupOptions
{
    public const int DefaultRetainedPoints = 120;
    public const long DefaultVerifyRate = 1 << 20;

    public bool IsEnabled { get; init; } = true;

    /// <summary>The age that the latest backup point should not exceed.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    public int RetainedPoints { get; init; } = DefaultRetainedPoints;

    /// <summary>-1 for the default, as is <see cref="RetainedDays"/>.</summary>
    public int RetainedHours { get; init; } = -1;

    public int RetainedDays { get; init; } = -1;

    public TimeSpan MaxPause { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan VerifyInterval { get; init; } = TimeSpan.FromDays(7);

    public long VerifyBytesPerSecond { get; init; } = DefaultVerifyRate;

    public TimeSpan RetentionExtension { get; init; }

    /// <summary>The hourly and daily points to keep. A chosen number of points is a bound, so it adds none.</summary>
    public (int Hours, int Days) History => (
        RetainedHours >= 0 ? RetainedHours : RetainedPoints == DefaultRetainedPoints ? 24 : 0,
        RetainedDays >= 0 ? RetainedDays : RetainedPoints == DefaultRetainedPoints ? 7 : 0);
}

/// <summary>The settings of continuous backup. They are bound after <see cref="SiteSettings"/>.</summary>
internal static class BackupSettings
{
    private const string FewerPoints = "older backup points are deleted";

    private static readonly TimeSpan SiteInterval = TimeSpan.FromSeconds(10);

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<BackupOptions> Section =
        new(Table, o => o.Backup, (o, v) => o with { Backup = v });

    public static readonly Setting<bool> Enable = SettingKind.Flag(
        "backup.enable", true, "Writes [backups](backup.md) to `remote.storage.url`, if set. The same on all brokers.")
        .Declare(
            Section, (o, v) => o with { IsEnabled = v },
            CanDiscard(
                o => o.Backup.IsEnabled,
                DiscardRule.IfFalse("objects that only backup points need are deleted")));

    public static readonly Setting<TimeSpan> Interval = SettingKind.Milliseconds(
        "backup.interval.ms", 60_000, 200, 86_400_000,
        "The most that a restore should lose. A backup point starts twice per interval. With `site.name`: 10000.")
        .Declare(
            Table.Root, (o, v) => o with { Backup = o.Backup with { Interval = v } }, Local,
            ifUnset: o => o.Site.Name is null ? o : o with { Backup = o.Backup with { Interval = SiteInterval } });

    public static readonly Setting<int> RetainedPoints = SettingKind.Integer(
        "backup.retained.points", 120, 1, 100_000, "The newest backup points to keep; the default is about an hour.")
        .Declare(
            Section, (o, v) => o with { RetainedPoints = v },
            CanDiscard(o => o.Backup.RetainedPoints, DiscardRule.Limit(FewerPoints)));

    public static readonly Setting<int> RetainedHours = SettingKind.Integer(
        "backup.retained.hours", -1, -1, 168,
        "How many hourly backup points to keep; -1: the [default](backup.md#how-long-points-stay), 24 or 0.")
        .Declare(
            Section, (o, v) => o with { RetainedHours = v },
            CanDiscard(o => o.Backup.RetainedHours, DiscardRule.Count(automatic: 24, FewerPoints)),
            DynamicScope.ClusterWide);

    public static readonly Setting<int> RetainedDays = SettingKind.Integer(
        "backup.retained.days", -1, -1, 366, "How many daily backup points to keep; -1: the default, 7 or 0.")
        .Declare(
            Section, (o, v) => o with { RetainedDays = v },
            CanDiscard(o => o.Backup.RetainedDays, DiscardRule.Count(automatic: 7, FewerPoints)),
            DynamicScope.ClusterWide);

    public static readonly Setting<TimeSpan> MaxPause = SettingKind.Milliseconds(
        "backup.max.pause.ms", 1000, 10, 10_000, "The longest time that a backup point delays an EndTxn request.")
        .Declare(Section, (o, v) => o with { MaxPause = v }, Local);

    public static readonly Setting<TimeSpan> VerifyInterval = SettingKind.Milliseconds(
        "backup.verify.interval.ms", 604_800_000, 200, 31_536_000_000,
        "How often the metadata leader downloads and checks all that the backup points need.")
        .Declare(Section, (o, v) => o with { VerifyInterval = v }, Local, DynamicScope.ClusterWide);

    public static readonly Setting<long> VerifyRate = SettingKind.Long(
        "backup.verify.bytes.per.second", -1, -1, long.MaxValue,
        "The rate of that [check](backup.md#verify). With 0, it checks only that the data objects exist; -1: 1 MiB.")
        .Declare(
            Section, (o, v) => o with { VerifyBytesPerSecond = v < 0 ? BackupOptions.DefaultVerifyRate : v }, Local,
            DynamicScope.ClusterWide);

    public static readonly Setting<TimeSpan> RetentionExtension = SettingKind.Milliseconds(
        "log.retention.extension.ms", 0, 0, 1_000_000_000_000,
        "Added to the retention time of all topics and group offsets. "
        + "A [restore](backup.md#retention-after-a-restore) may set it.")
        .Declare(
            Section, (o, v) => o with { RetentionExtension = v },
            CanDiscard(
                o => o.Backup.RetentionExtension,
                DiscardRule.Limit("records and offsets that only the extension kept are deleted")),
            DynamicScope.ClusterWide);
}
