using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Elections;
using Broker.Server.Extensions;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Verifying;

/// <summary>
/// Sends the losses of the latest point to all brokers. Only a leader uploads, so if only a follower has the records of
/// a tiered object, the leadership moves there. One call at a time.
/// </summary>
internal sealed partial class RepairDispatch(StorageHost host, RepairRequests repairs, ILogger logger)
{
    /// <summary>A repair that keeps failing must not keep moving the leadership.</summary>
    private const int IntervalsPerTransfer = 10;

    private const int TransfersAtOnce = 16;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private Dictionary<PartitionId, long> _transferredAt = [];

    public void Serve() => host.Mesh.Serve(RepairRequests.Call, (_, lost) => Accept(lost));

    public async Task RunAsync(NeededObject[] lost, CancellationToken cancellation)
    {
        (ClusterImage image, BrokerId self) = (host.Cluster.Image, host.Cluster.Self);
        SortedDictionary<BrokerId, IReadOnlyList<NeededObject>> held = new() { [self] = Accept(lost) };
        await Waiting.AllAsync(image.Brokers.Keys.Where(id => id != self && image.IsAlive(id)).Select(async id =>
        {
            var reply = await host.Mesh.SendAsync(id, RepairRequests.Call, lost, CallTimeout, cancellation);
            if (reply.Value is { } objects)
            {
                lock (held)
                    held[id] = objects;
            }
        }));

        TimeSpan pause = host.Options.Backup.Interval * IntervalsPerTransfer;
        _transferredAt = _transferredAt.Where(each => host.Time.GetElapsedTime(each.Value) < pause).ToDictionary();
        var transfers =
            from broker in held
            from needed in broker.Value
            group broker.Key by needed.Partition into holders
            where !_transferredAt.ContainsKey(holders.Key) && image.FindPartition(holders.Key) is not null
            let leader = host.Cluster.LeaderOf(image.FindTopic(holders.Key.Topic)!, holders.Key.Index).Leader
            where held.ContainsKey(leader) && !holders.Contains(leader)
            from target in holders.Intersect(image.FindPartition(holders.Key)!.InSync)
                .Where(id => !image.IsInMaintenance(id)).Take(1)
            select (leader, new Handover(holders.Key, target));
        foreach ((BrokerId leader, Handover transfer) in transfers.Take(TransfersAtOnce))
        {
            _transferredAt[transfer.Partition] = host.Time.GetTimestamp();
            LogTransfer(logger, transfer.Partition, transfer.To);
            if (leader != self)
                await host.Mesh.SendAsync(leader, PreferredElections.Call, [transfer], CallTimeout, cancellation);
            else if (host.Replicas.Find(transfer.Partition) is { Status.IsLeader: true } replica)
                await host.Replicas.TransferAsync([(replica, transfer.To)], cancellation);
        }
    }

    private NeededObject[] Accept(IReadOnlyList<NeededObject> lost)
    {
        repairs.Replace(lost);
        return
        [
            .. lost.Where(each => each.Entry is { } entry
                && host.Partitions.Find(each.Partition) is
                { IsAttached: true, Settings: { IsTiered: true, IsCopyDisabled: false } } partition
                && Offset.Max(entry.First, partition.Replica.LogStart) >= partition.Replica.LocalStart),
        ];
    }

    [LoggerMessage(
        LogLevel.Warning, "{Partition}: moving the leadership to broker {Broker}, which can upload a lost object")]
    private static partial void LogTransfer(ILogger log, PartitionId partition, BrokerId broker);
}
