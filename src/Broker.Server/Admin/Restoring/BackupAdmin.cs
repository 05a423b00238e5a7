using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Restoring;

/// <summary>Authorizes and audits the operations on backup points. Thread-safe.</summary>
/// <param name="points">Null if this broker has no backups.</param>
internal sealed class BackupAdmin(IBackupPoints? points, Authorizer authorizer, AuditLog audit, TimeProvider time)
{
    public const string NoBackups = "The cluster has no backups: they need remote.storage.url and backup.enable.";

    public async Task<BackupListing> ListAsync(CallContext call, ListBackupsRequest request)
    {
        BackupListing listing =
            await RunAsync(call, AclOperation.Describe, (store, token) => store.ListAsync(request, token));
        return listing with { Point = Visible(call, listing.Point) };
    }

    public async Task<BackupProgress> CreateAsync(CallContext call, CreateBackupRequest request)
    {
        BackupProgress progress = await RunAsync(
            call, AclOperation.Alter, (store, token) => store.CreateAsync(request, call.Timeout / 4, token));
        if (progress.Point is { } point)
            audit.Changed(call, "CreateBackup", Resource.Cluster.ToString(), $"point={point.Number}");
        return progress;
    }

    public async Task<BackupPin> PinAsync(CallContext call, PinBackupRequest request)
    {
        BackupPin pin = await RunAsync(call, AclOperation.Alter, (store, token) => store.PinAsync(request, token));
        string action = request.IsPinned ? "PinBackup" : "UnpinBackup";
        if (!request.ValidateOnly)
            audit.Changed(call, action, Resource.Cluster.ToString(), $"point={pin.Number}");
        return pin;
    }

    private BackupSummary? Visible(CallContext call, BackupSummary? point) => point is null ? null : point with
    {
        Carried =
        [
            .. point.Carried.Select(
                each => authorizer.CanSeeTopic(call, each.Topic!) ? each : each with { Topic = null }),
        ],
    };

    private async Task<T> RunAsync<T>(
        CallContext call, AclOperation needed, Func<IBackupPoints, CancellationToken, Task<T>> run)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, needed, Resource.Cluster));
        if (points is null)
            throw new AdminException(ErrorCode.ResourceNotFound, NoBackups);

        // The store's retries outlast a request, whose caller would then see only a timeout.
        using var expiry = new CancellationTokenSource(call.Timeout * 0.75, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, call.Cancellation);
        try
        {
            return await run(points, either.Token);
        }
        catch (IOException failure)
        {
            throw new AdminException(ErrorCode.KafkaStorageError, failure.Message);
        }
        catch (OperationCanceledException) when (!call.Cancellation.IsCancellationRequested)
        {
            throw new AdminException(
                ErrorCode.KafkaStorageError, "The object store does not respond. See 'broker cluster health'.");
        }
    }
}
