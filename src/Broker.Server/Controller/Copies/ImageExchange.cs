using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Liveness;

namespace Broker.Server.Controller.Copies;

/// <summary>
/// While this broker has no metadata leader, gives it the newest image that it has stored or that a peer has. Every
/// image is a committed one, so the one with the highest index includes all others. Thread-safe.
/// </summary>
internal sealed class ImageExchange(
    PeerMesh mesh, PeerStatuses statuses, ILiveness liveness, IMetadataLog log, MetadataWatch watch, ImageCopy copy,
    TimeProvider time)
{
    public static readonly PeerCall<NoBody, ReadOnlyMemory<byte>> Call = new(
        PeerMethods.MetadataImage, PeerCodec.Empty, PeerCodec.Bytes);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>An encoded image can take many megabytes.</summary>
    private readonly Turns _encoding = new(1);

    /// <summary>Called after each round, with the highest index that a peer reported. May throw.</summary>
    public event Action<long>? RoundCompleted;

    public async ValueTask<ReadOnlyMemory<byte>> RespondAsync(CancellationToken cancellation)
    {
        // The caller is the reader of a peer connection.
        await Task.Yield();
        using var turn = await _encoding.EnterAsync(cancellation);
        return ImageCodec.Encode(log.Image);
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await watch.UntilAsync(_ => liveness.Own.IsCutOff, Timeout.InfiniteTimeSpan, cancellation);

            // The own verdict needs a sample of the brokers in the adopted image.
            if (!TryAdopt(copy.Stored))
                RoundCompleted?.Invoke(await CompareAsync(cancellation));
            await Task.Delay(Interval, time, cancellation);
        }
    }

    private async Task<long> CompareAsync(CancellationToken cancellation)
    {
        List<(BrokerId Peer, PeerStatus Status)> peers = await statuses.ExchangeAsync(cancellation);
        (long before, long newest) = (log.Image.Index, peers.Select(each => each.Status.Index).DefaultIfEmpty().Max());
        foreach ((BrokerId peer, PeerStatus status) in peers.OrderByDescending(each => each.Status.Index))
        {
            if (status.Index > log.Image.Index && log.Leadership.Leader == BrokerId.None
                && await mesh.SendAsync(peer, Call, default, CallTimeout, cancellation) is { IsOk: true } reply)
            {
                TryAdopt(ImageCodec.Decode(new(reply.Value)));
            }
        }

        // An image is as current as any that it includes. It stays so while no quorum can be working elsewhere.
        ClusterImage image = log.Image;
        long confirmedAt = peers.Where(each => each.Status.Index <= image.Index).Select(each => each.Status.ConfirmedAt)
            .Append(copy.ConfirmationOf(image)).Max();
        bool isQuorumDown = liveness.Own is { IsCutOff: true, BeyondSplit: [] } && before >= newest
            && log.Leadership.Leader == BrokerId.None && !peers.Exists(each => each.Status.HasLeader);
        if (confirmedAt > 0)
            copy.Confirm(isQuorumDown ? time.GetUtcNow().ToUnixTimeMilliseconds() : confirmedAt);
        return newest;
    }

    // With a leader, the log delivers the same changes, and only its history counts.
    private bool TryAdopt(ClusterImage? image)
    {
        if (image is null || image.Index <= log.Image.Index || image.ClusterId != mesh.Self.Cluster
            || log.Leadership.Leader != BrokerId.None)
        {
            return false;
        }

        log.Adopt(image);
        return log.Image.Index >= image.Index;
    }
}
