using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller;

/// <summary>
/// Lets a broker trust that the topics in its image still exist, without a metadata barrier. Each heartbeat that finds
/// the image current renews the lease. A deletion returns only once every connected broker has applied it, or after
/// <see cref="Duration"/>, when the leases from before it have expired. Thread-safe.
/// </summary>
internal sealed class ImageLease(BrokerId self, MetadataWatch watch, IPeerSender peers, TimeProvider time)
{
    /// <summary>Three heartbeat intervals.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromMilliseconds(1500);

    /// <summary>Responds when the peer has applied this index of the metadata log.</summary>
    public static readonly PeerCall<long, NoBody> Call = new(
        PeerMethods.AwaitMetadata, PeerCodec.Json(ControllerJson.Default.Int64), PeerCodec.Empty)
    {
        RequiredLevel = FeatureLevel.QueuePolicies,
    };

    private const long Never = long.MinValue;

    private long _renewedAt = Never;

    /// <summary>Never below the feature level, because an older broker's deletions do not wait.</summary>
    public bool IsHeld => watch.Image.Level >= Call.RequiredLevel
        && Volatile.Read(ref _renewedAt) is not Never and long renewedAt && time.GetElapsedTime(renewedAt) < Duration;

    /// <param name="sentAt">The timestamp from before the heartbeat.</param>
    /// <param name="index">The metadata leader's index in its response.</param>
    public void Renew(long sentAt, long index)
    {
        if (watch.Image.Index >= index)
            Volatile.Write(ref _renewedAt, sentAt);
    }

    /// <summary>Waits until the other brokers have applied an index, for at most <see cref="Duration"/>.</summary>
    public Task AwaitPeersAsync(long index, CancellationToken cancellation)
    {
        return Waiting.AllAsync([.. watch.Image.Brokers.Keys.Where(peer => peer != self).Select(SendAsync)]);

        async Task SendAsync(BrokerId peer) => await peers.SendAsync(peer, Call, index, Duration, cancellation);
    }

    /// <summary>Like <see cref="AwaitPeersAsync"/>, but outlasts the lease of an unreachable live peer.</summary>
    public async Task SupersedeAsync(long index, Predicate<BrokerId> isAlive, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        await Waiting.AllAsync([.. watch.Image.Brokers.Keys.Where(peer => peer != self).Select(SendAsync)]);

        async Task SendAsync(BrokerId peer)
        {
            if (!(await peers.SendAsync(peer, Call, index, Duration, cancellation)).IsOk
                && Duration - time.GetElapsedTime(began) is { Ticks: > 0 } left)
            {
                await watch.UntilAsync(_ => !isAlive(peer), left, cancellation);
            }
        }
    }

    public async ValueTask<NoBody> RespondAsync(long index, CancellationToken cancellation)
    {
        await watch.UntilAppliedAsync(index, Duration, cancellation);
        return default;
    }
}
