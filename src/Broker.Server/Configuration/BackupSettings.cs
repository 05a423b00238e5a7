namespace Broker.Server.Configuration;

internal sealed record BackupOptions
{
    public bool IsEnabled { get; init; } = true;

    /// <summary>The age that the latest backup point should not exceed.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    public int RetainedPoints { get; init; } = 120;

    public TimeSpan MaxPause { get; init; } = TimeSpan.FromSeconds(1);
}

/// <summary>The settings of continuous backup.</summary>
internal static class BackupSettings
{
    private static readonly Setting<bool> Enable = SettingKind.Flag(
        "backup.enable", true, "Writes [backups](backup.md) to `remote.storage.url`, if set. The same on all brokers.");

    private static readonly Setting<TimeSpan> Interval = SettingKind.Milliseconds(
        "backup.interval.ms", 60_000, 200, 86_400_000,
        "The most that a restore should lose. A backup point starts twice per interval.");

    private static readonly Setting<int> RetainedPoints = SettingKind.Integer(
        "backup.retained.points", 120, 1, 100_000, "The newest backup points to keep; the default is about an hour.");

    private static readonly Setting<TimeSpan> MaxPause = SettingKind.Milliseconds(
        "backup.max.pause.ms", 1000, 10, 10_000, "The longest time that a backup point delays an EndTxn request.");

    public static IReadOnlyList<SettingDefinition> All { get; } = [Enable, Interval, RetainedPoints, MaxPause];

    public static BackupOptions Read(SettingValues values) => new()
    {
        IsEnabled = values.Get(Enable),
        Interval = values.Get(Interval),
        RetainedPoints = values.Get(RetainedPoints),
        MaxPause = values.Get(MaxPause),
    };
}
