using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Copies;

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
        PeerMethods.AwaitMetadata, PeerCodec.Json(ControllerJson.Default.Int64), PeerCodec.Empty);

    private const long Never = long.MinValue;

    private long _renewedAt = Never;
    private volatile KnownBrokers _membership = new(null, [], time.GetTimestamp());
    private volatile KnownLeader _leader = new(MetadataLeadership.None, time.GetTimestamp());

    /// <summary>Raised with the timestamp from which the lease counts.</summary>
    public event Action<long>? Renewed;

    public bool IsHeld =>
        Volatile.Read(ref _renewedAt) is not Never and long renewedAt && time.GetElapsedTime(renewedAt) < Duration;

    /// <summary>See <see cref="IClusterView.IsAlive"/>. Set once, during startup.</summary>
    public Predicate<BrokerId> IsAlive { private get; set; } = _ => true;

    /// <summary>Whether a peer's process is known to have ended. Set once, during startup.</summary>
    public Predicate<BrokerId> HasExited { private get; set; } = _ => false;

    private IEnumerable<BrokerId> Others => watch.Image.Brokers.Keys.Where(peer => peer != self);

    /// <param name="sentAt">The timestamp from before the heartbeat.</param>
    /// <param name="index">The metadata leader's index in its response.</param>
    public void Renew(long sentAt, long index)
    {
        if (watch.Image.Index < index)
            return;
        Volatile.Write(ref _renewedAt, sentAt);
        Renewed?.Invoke(sentAt);
    }

    /// <summary>Call it after every change of the image or of the metadata leader, in order.</summary>
    public void Observe()
    {
        if (watch.Leadership is var leadership && leadership != _leader.Leadership)
            _leader = new(leadership, time.GetTimestamp());
        ClusterImage image = watch.Image;
        if (!ReferenceEquals(image.Brokers, _membership.Source))
            _membership = new(image.Brokers, [.. image.Brokers.Keys.Where(image.IsAlive)], time.GetTimestamp());
    }

    /// <summary>Waits until the other brokers have applied an index, for at most <see cref="Duration"/>.</summary>
    /// <returns>The registered brokers that have not confirmed it.</returns>
    public async Task<BrokerId[]> AwaitPeersAsync(long index, CancellationToken cancellation)
    {
        var calls = Others.Select(peer => (peer, confirms: ConfirmAsync(peer, index, cancellation))).ToArray();
        List<BrokerId> unconfirmed = [];
        foreach ((BrokerId peer, Task<bool> confirms) in calls)
        {
            if (!await confirms)
                unconfirmed.Add(peer);
        }

        return [.. unconfirmed];
    }

    /// <summary>The brokers that may serve without an index, after time for a slow one to apply it.</summary>
    public async Task<BrokerId[]> FindLaggingAsync(long index, CancellationToken cancellation)
    {
        for (long began = time.GetTimestamp(); ; await Task.Delay(Duration / 6, time, cancellation))
        {
            BrokerId[] lagging = await AwaitPeersAsync(index, cancellation);

            // A stopped broker applies the index before it serves again, unless it can start without the quorum.
            if (lagging is [_, ..] && !StaleStart.CanServe(watch.Image, lagging))
                lagging = Array.FindAll(lagging, peer => !HasExited(peer));
            if (lagging is [] || time.GetElapsedTime(began) >= 2 * Duration)
                return lagging;
        }
    }

    /// <summary>Like <see cref="AwaitPeersAsync"/>, but outlasts the lease of an unreachable peer.</summary>
    public async Task SupersedeAsync(long index, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        KnownBrokers brokers = _membership;
        long elected = _leader is var known && known.Leadership == watch.Leadership ? known.Since : began;
        await Waiting.AllAsync(Others.Select(OutlastAsync));

        async Task OutlastAsync(BrokerId peer)
        {
            if (await ConfirmAsync(peer, index, cancellation))
                return;

            // A firewall's reset looks like an exit, and gets a broker fenced while its lease still holds.
            bool isFenced = !brokers.Unfenced.Contains(peer) && !IsAlive(peer);
            await UntilExpiredAsync(isFenced ? brokers.Since : began, Duration);

            // A deposed metadata leader renews the leases on its side until it steps down.
            await UntilExpiredAsync(elected, watch.LeaderOverlap + Duration);
        }

        async Task UntilExpiredAsync(long since, TimeSpan duration)
        {
            if (duration - time.GetElapsedTime(since) is { Ticks: > 0 } left)
                await Task.Delay(left, time, cancellation);
        }
    }

    public async ValueTask<NoBody> RespondAsync(long index, CancellationToken cancellation)
    {
        await watch.UntilAppliedAsync(index, Duration, cancellation);
        return default;
    }

    private async Task<bool> ConfirmAsync(BrokerId peer, long index, CancellationToken cancellation)
    {
        // A peer also responds when its own wait has timed out.
        long began = time.GetTimestamp();
        return (await peers.SendAsync(peer, Call, index, Duration, cancellation)).IsOk
            && time.GetElapsedTime(began) < Duration;
    }

    private sealed record KnownBrokers(object? Source, BrokerId[] Unfenced, long Since);

    private sealed record KnownLeader(MetadataLeadership Leadership, long Since);
}
