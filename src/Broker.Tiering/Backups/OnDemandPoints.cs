using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Restoring;
using Broker.Replication;
using Broker.Server.Admin.Restoring;
using Broker.Server.Extensions;

namespace Broker.Tiering.Backups;

/// <summary>The points of a running cluster, whose metadata leader can write one on request.</summary>
internal sealed class OnDemandPoints(StorageHost host, BackupArchive archive, BackupService service)
    : BackupPoints(archive), IBackupPoints
{
    /// <summary>The response is why the attempt failed, or empty.</summary>
    private static readonly PeerCall<NoBody, string> WriteCall =
        new(PeerMethods.WriteBackupPoint, PeerCodec.Empty, PeerCodec.Text);

    public void Serve() => host.Mesh.Serve(WriteCall, async (_, _, _) => await WriteAsync());

    public async Task<BackupProgress> CreateAsync(
        CreateBackupRequest request, TimeSpan wait, CancellationToken cancellation)
    {
        // The next point may have been cut already. The one after it is cut later, whichever broker leads by then.
        long latest = await Archive.LatestNumberAsync(cancellation);
        long first = request.First ?? latest + 2;
        if (request.First is null)
        {
            await Pins.RequireSpaceAsync(first, cancellation);
            return new(first);
        }

        // After a lost response, the earlier request may have pinned a point already.
        latest = (await Pins.ListAsync(cancellation)).Where(pinned => pinned >= first).DefaultIfEmpty(latest).Min();
        string? problem = null;
        while (latest < first && problem is null)
        {
            problem = await RequestPointAsync(wait, cancellation);
            long before = latest;
            latest = await Archive.LatestNumberAsync(cancellation);
            problem ??= latest == before ? "the metadata leader writes to another store" : null;
        }

        if (latest < first)
            return new(first, Problem: problem);

        BackupPoint point = await Archive.ReadPointAsync(latest, cancellation);
        if (!point.IsComplete)
        {
            // Partial points would only displace older complete ones, so the next is requested once it can succeed.
            ClusterImage image = host.Cluster.Image;
            bool haveLeaders =
                point.Carried.Keys.All(id => image.FindPartition(id) is not { } each || image.IsAlive(each.Leader));
            return new(
                haveLeaders ? latest + 1 : first,
                Problem: "the latest point is partial, because a partition had no leader");
        }

        await Pins.PinAsync(point, cancellation);
        return new(first, Summarize(point, point.DecodeImage()));
    }

    /// <summary>Returns null once the leader has written a point, and otherwise why it has not.</summary>
    private async Task<string?> RequestPointAsync(TimeSpan wait, CancellationToken cancellation)
    {
        const string Slow = "the point is still being uploaded";
        BrokerId leader = host.Watch.Leadership.Leader;
        if (leader == BrokerId.None)
            return "the metadata quorum has no leader";

        string problem;
        if (leader == host.Context.Options.Id)
        {
            Task<string> writing = WriteAsync();
            problem = await writing.WithinAsync(wait, host.Time, cancellation) ? await writing : Slow;
        }
        else
        {
            // A leader of release 1.4.0 lacks the call, and writes its points at their usual times.
            PeerResult<string> reply = await host.Mesh.SendAsync(leader, WriteCall, default, wait, cancellation);
            problem = reply.Value ?? (reply.Status == PeerCallStatus.TimedOut
                ? Slow
                : $"the metadata leader, broker {leader}, did not take the request ({reply.Status})");
        }

        return problem is "" ? null : problem;
    }

    private async Task<string> WriteAsync() =>
        await service.WritePointAsync() is not null ? "" : service.Failure ?? "the metadata leader has changed";
}
