namespace Broker.Protocol.Admin.Restoring;

/// <summary>The admin operations on backup points, for a caller without the store's keys.</summary>
internal static class BackupOperations
{
    public static AdminOperation<ListBackupsRequest, BackupListing> List { get; } =
        new("ListBackups", RestoreJson.Default.ListBackupsRequest, RestoreJson.Default.BackupListing)
        {
            IsIdempotent = true,
        };

    /// <summary>Writes a complete point and pins it. Repeat it until the response has the point.</summary>
    public static AdminOperation<CreateBackupRequest, BackupProgress> Create { get; } =
        new("CreateBackup", RestoreJson.Default.CreateBackupRequest, RestoreJson.Default.BackupProgress)
        {
            IsIdempotent = true,
        };

    public static AdminOperation<PinBackupRequest, BackupPin> Pin { get; } =
        new("PinBackup", RestoreJson.Default.PinBackupRequest, RestoreJson.Default.BackupPin);
}

/// <param name="Point">The point to describe; null for the latest.</param>
internal sealed record ListBackupsRequest(long? Point = null);

/// <param name="Points">Ascending.</param>
/// <param name="Problem">Why there is no <paramref name="Point"/>. The list is needed most then.</param>
internal sealed record BackupListing(IReadOnlyList<ListedBackup> Points, BackupSummary? Point, string? Problem);

/// <param name="Written">By the store's clock.</param>
internal sealed record ListedBackup(long Number, DateTimeOffset Written, bool IsPinned);

/// <param name="First">From the previous response. The first request has none, and only validates.</param>
internal sealed record CreateBackupRequest(long? First = null);

/// <param name="First">The first point that can be complete, and is cut after the first request.</param>
/// <param name="Point">Null until it is written and pinned.</param>
/// <param name="Problem">Why the last attempt failed; null if none did.</param>
internal sealed record BackupProgress(long First, BackupSummary? Point = null, string? Problem = null);

/// <param name="Point">Null pins the latest.</param>
/// <param name="IsPinned">False lets the point expire.</param>
internal sealed record PinBackupRequest(long? Point, bool IsPinned, bool ValidateOnly = false);

/// <param name="Time">When the point was taken; null after unpinning.</param>
internal sealed record BackupPin(long Number, DateTimeOffset? Time);
