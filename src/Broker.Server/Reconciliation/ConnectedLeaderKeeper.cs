using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Reconciliation;

/// <summary>
/// While a link is down, transfers each leadership to an in-sync replica that has two-way links with more of the
/// partition's replicas, so that all of them get its records again. Every transfer raises that count, and
/// <see cref="PreferredLeaderKeeper"/> does not lower it, so leadership comes to rest.
/// </summary>
internal sealed class ConnectedLeaderKeeper(
    BrokerId self, ReplicaHost host, MetadataWatch watch, PeerTopology topology, TimeProvider time, ILogger logger)
{
    private const int AtOnce = 8;

    /// <summary>Brokers notice a crash or a start at different moments, which is no reason to move.</summary>
    private const int ChecksToConfirm = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The links of a slow broker come and go, so they do not count.</summary>
    public required Predicate<BrokerId> IsSlow { get; init; }

    /// <summary>Whether the broker is known to reach fewer of the partition's replicas than this one.</summary>
    public bool IsWorseConnected(BrokerId broker, PartitionId partition) =>
        CountLinks(broker, partition, topology.TwoWayPeersOf) < CountLinks(self, partition, topology.TwoWayPeersOf);

    public async Task RunAsync(CancellationToken cancellation)
    {
        for (int checks = 0; ;)
        {
            await Task.Delay(Interval, time, cancellation);
            Dictionary<BrokerId, IReadOnlySet<BrokerId>?> links =
                watch.Image.Brokers.Keys.Append(self).Distinct().ToDictionary(id => id, topology.TwoWayPeersOf);
            IReadOnlySet<BrokerId> own = links[self]!;
            bool isAnyBetter = own.Any(
                peer => links.GetValueOrDefault(peer)?.Any(other => other != self && !own.Contains(other)) == true);
            checks = isAnyBetter ? checks + 1 : 0;
            if (checks < ChecksToConfirm)
                continue;

            checks = 0;
            await TransferAsync(links.GetValueOrDefault, cancellation);
        }
    }

    private async Task TransferAsync(Func<BrokerId, IReadOnlySet<BrokerId>?> links, CancellationToken cancellation)
    {
        var successors = new LeaderSuccessors(watch.Image, self);
        foreach (Replica[] some in host.Replicas.Where(replica => replica.Status.IsLeaderReady).ToList().Chunk(AtOnce))
        {
            await Waiting.AllAsync(
                from replica in some
                let own = CountLinks(self, replica.Id, links)
                let next = successors.Take(replica.Id, replica.Status.InSync.Where(
                    peer => links(self)!.Contains(peer) && CountLinks(peer, replica.Id, links) > own))
                where next is not null
                select TransferAsync(replica, next.Value, cancellation));
        }
    }

    private async Task TransferAsync(Replica replica, BrokerId next, CancellationToken cancellation)
    {
        if (await replica.TransferLeadershipAsync(next, cancellation))
            ReconciliationLog.BetterConnected(logger, replica.Id, next);
    }

    /// <summary>Null if the broker is a slow peer, or has not reported its links.</summary>
    private int? CountLinks(BrokerId broker, PartitionId partition, Func<BrokerId, IReadOnlySet<BrokerId>?> links) =>
        Counts(broker) && links(broker) is { } peers
            ? watch.Image.FindPartition(partition)?.Replicas.Count(each => peers.Contains(each) && Counts(each))
            : null;

    // A slow or hung leader that hears too few voters has no other way to find a successor.
    private bool Counts(BrokerId broker) => broker == self || !IsSlow(broker);
}
