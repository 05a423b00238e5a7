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
    private volatile KnownBrokers _membership = new(null, [], time.GetTimestamp());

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

    /// <summary>Call it after every change of the image, in order.</summary>
    public void ObserveBrokers()
    {
        ClusterImage image = watch.Image;
        if (!ReferenceEquals(image.Brokers, _membership.Source))
            _membership = new(image.Brokers, [.. image.Brokers.Keys.Where(image.IsAlive)], time.GetTimestamp());
    }

    /// <summary>Waits until the other brokers have applied an index, for at most <see cref="Duration"/>.</summary>
    public Task AwaitPeersAsync(long index, CancellationToken cancellation)
    {
        return Waiting.AllAsync([.. watch.Image.Brokers.Keys.Where(peer => peer != self).Select(SendAsync)]);

        async Task SendAsync(BrokerId peer) => await peers.SendAsync(peer, Call, index, Duration, cancellation);
    }

    /// <summary>Like <see cref="AwaitPeersAsync"/>, but outlasts the lease of an unreachable peer.</summary>
    public async Task SupersedeAsync(long index, Predicate<BrokerId> isAlive, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        KnownBrokers brokers = _membership;
        await Waiting.AllAsync([.. watch.Image.Brokers.Keys.Where(peer => peer != self).Select(SendAsync)]);

        async Task SendAsync(BrokerId peer)
        {
            if ((await peers.SendAsync(peer, Call, index, Duration, cancellation)).IsOk)
                return;

            // A firewall's reset looks like an exit, and gets a broker fenced while its lease still holds.
            bool isFenced = !brokers.Unfenced.Contains(peer) && !isAlive(peer);
            if (Duration - time.GetElapsedTime(isFenced ? brokers.Since : began) is { Ticks: > 0 } left)
                await Task.Delay(left, time, cancellation);
        }
    }

    public async ValueTask<NoBody> RespondAsync(long index, CancellationToken cancellation)
    {
        await watch.UntilAppliedAsync(index, Duration, cancellation);
        return default;
    }

    private sealed record KnownBrokers(object? Source, BrokerId[] Unfenced, long Since);
}
