using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>How the records of tiered topics are uploaded and deleted.</summary>
internal sealed record RemoteLogOptions
{
    public int ObjectBytes { get; init; } = 8 << 20;

    public TimeSpan UploadInterval { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan DeleteDelay { get; init; } = TimeSpan.FromMinutes(10);

    public TimeSpan TaskInterval { get; init; } = TimeSpan.FromSeconds(30);

    public int ConcurrentUploads { get; init; } = 4;

    public long CopyBytesPerSecond { get; init; } = long.MaxValue;

    internal long FetchBytesPerSecond { get; init; } = long.MaxValue;

    /// <summary>-1 for the default.</summary>
    public int SmallUploadsPerMinute { get; init; } = -1;

    /// <summary>Null for the default, which is true unless version 1.0.0 made the copy.</summary>
    public bool? CopiesOrigin { get; init; }
}

/// <summary>The settings behind <see cref="RemoteLogOptions"/>.</summary>
internal static class RemoteLogSettings
{
    private static readonly RemoteLogOptions Defaults = new();

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<RemoteLogOptions> Section =
        new(Table, o => o.RemoteLog, (o, v) => o with { RemoteLog = v });

    public static readonly Setting<int> ObjectBytes = SettingKind.Integer(
        "remote.log.object.bytes", Defaults.ObjectBytes, 1024, 64 << 20,
        "A tiered partition uploads an object as soon as it has this many new bytes.")
        .Declare(Section, (o, v) => o with { ObjectBytes = v }, Local);

    public static readonly Setting<TimeSpan> UploadInterval = SettingKind.Milliseconds(
        "remote.log.upload.interval.ms", (long)Defaults.UploadInterval.TotalMilliseconds, 10, int.MaxValue,
        "After this long, fewer bytes are uploaded too. Small objects are merged later.")
        .Declare(Section, (o, v) => o with { UploadInterval = v }, Local);

    public static readonly Setting<TimeSpan> DeleteDelay = SettingKind.Milliseconds(
        "remote.log.delete.delay.ms", (long)Defaults.DeleteDelay.TotalMilliseconds, 0, int.MaxValue,
        "The minimum time for which an unused object stays in remote storage, so that reads in flight can finish.")
        .Declare(Section, (o, v) => o with { DeleteDelay = v }, Local);

    public static readonly Setting<TimeSpan> TaskInterval = SettingKind.Milliseconds(
        "remote.log.manager.task.interval.ms", (long)Defaults.TaskInterval.TotalMilliseconds, 10, int.MaxValue,
        "How often leaders apply retention to remote storage.")
        .Declare(Section, (o, v) => o with { TaskInterval = v }, Local);

    public static readonly Setting<int> ConcurrentUploads = SettingKind.Integer(
        "remote.log.manager.copier.thread.pool.size", Defaults.ConcurrentUploads, 1, 256,
        "How many objects a broker uploads at a time, as far as they fit into an eighth of the heap.")
        .Declare(Section, (o, v) => o with { ConcurrentUploads = v }, Local);

    public static readonly Setting<long> CopyRate = SettingKind.Long(
        "remote.log.manager.copy.max.bytes.per.second", Defaults.CopyBytesPerSecond, 1, long.MaxValue,
        "The rate at which a broker uploads the records of tiered topics.")
        .Declare(Section, (o, v) => o with { CopyBytesPerSecond = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<long> FetchRate = SettingKind.Long(
        "remote.log.manager.fetch.max.bytes.per.second", Defaults.FetchBytesPerSecond, 1, long.MaxValue,
        "The rate at which a broker downloads the records of tiered topics for its readers.")
        .Declare(Section, (o, v) => o with { FetchBytesPerSecond = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<bool> CopyOrigin = SettingKind.Flag(
        "remote.log.origin.copy.enable", true,
        "Whether a copy of a cluster copies the original's tiered objects into its own prefix. "
        + "A copy that 1.0.0 made does so only if this is set.")
        .Declare(Section, (o, v) => o with { CopiesOrigin = v }, Local, ifUnset: o => o with { CopiesOrigin = null });

    public static readonly Setting<int> SmallUploads = SettingKind.Integer(
        "remote.log.small.uploads.per.minute", Defaults.SmallUploadsPerMinute, -1, 1_000_000,
        "How many small objects a broker uploads a minute, if "
        + "[backups cover them](tiered-storage.md#request-costs); 0: no limit; -1: 10.")
        .Declare(Section, (o, v) => o with { SmallUploadsPerMinute = v }, Local);
}
