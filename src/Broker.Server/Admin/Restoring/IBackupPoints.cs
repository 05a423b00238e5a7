using Broker.Protocol.Admin.Restoring;

namespace Broker.Server.Admin.Restoring;

/// <summary>The backup points of a store. Thread-safe. Failures are <see cref="IOException"/>s.</summary>
internal interface IBackupPoints
{
    Task<BackupListing> ListAsync(ListBackupsRequest request, CancellationToken cancellation);

    Task<BackupPin> PinAsync(PinBackupRequest request, CancellationToken cancellation);

    /// <summary>Has the metadata leader write one point, unless the requested one exists. Then pins that.</summary>
    /// <param name="wait">How long to wait for the leader.</param>
    Task<BackupProgress> CreateAsync(CreateBackupRequest request, TimeSpan wait, CancellationToken cancellation);
}
