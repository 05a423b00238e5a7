using Broker.Metadata;
using Broker.Model;
using MessagePack;
using Microsoft.Extensions.Logging;

namespace Broker.MetadataQuorum;

/// <summary>
/// Compares the brokers' images at one log index by their hashes. A broker that is down, lagging, or of a version with
/// another snapshot layout is left out. Thread-safe.
/// </summary>
internal sealed partial class ImageAudit(QuorumOptions options, QuorumEnvironment environment, ImageFeed feed)
    : IMetadataSubscriber
{
    // Consecutive images share almost all of their memory.
    private const int KeptImages = 64;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Queue<(long Index, Lazy<ulong> Hash)> _recent = new();

    /// <summary>Logs mismatches periodically while this broker is the metadata leader.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Interval, environment.Time, stopping);
                if (feed.Leadership.Leader != options.Self)
                    continue;
                foreach (BrokerId broker in await FindDivergedAsync(stopping))
                    LogDiverged(environment.Log, broker);
            }
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
        }
    }

    /// <summary>Returns the brokers whose image differs from the most common one. The leader breaks a tie.</summary>
    public async Task<IReadOnlyList<BrokerId>> FindDivergedAsync(CancellationToken cancellation)
    {
        ClusterImage image = feed.Image;
        BrokerId leader = feed.Leadership.Leader;
        BrokerId[] brokers = [.. image.Brokers.Keys.Union(options.Voters).Union([options.Self]).Order()];
        ulong?[] hashes = await Task.WhenAll(brokers.Select(broker => broker == options.Self
            ? HashAtAsync(image.Index, cancellation)
            : RequestAsync(broker, image.Index, cancellation)));
        return [.. brokers.Zip(hashes)
            .Where(pair => pair.Second is not null)
            .GroupBy(pair => pair.Second, pair => pair.First)
            .OrderByDescending(group => (group.Count(), group.Contains(leader)))
            .Skip(1)
            .SelectMany(group => group)];
    }

    /// <summary>Serves a peer's request. The response is empty if this broker has no comparable hash.</summary>
    public async Task<byte[]> RespondAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var reader = new MessagePackReader(request);
        PeerCodec.Expect(ref reader, 3);
        reader.Skip();
        (long index, ulong layout) = (reader.ReadInt64(), reader.ReadUInt64());
        return layout == ImageHash.Layout && await HashAtAsync(index, cancellation) is { } hash
            ? PeerCodec.Write(1, (ref MessagePackWriter writer) => writer.Write(hash))
            : [];
    }

    public void Loaded(ClusterImage image)
    {
        lock (_gate)
        {
            if (_recent.Count == KeptImages)
                _recent.Dequeue();
            _recent.Enqueue((image.Index, new Lazy<ulong>(() => ImageHash.Of(image))));
        }
    }

    public void Applied(ClusterImage image, IReadOnlyList<MetadataRecord> records) => Loaded(image);

    public void LeadershipChanged(MetadataLeadership leadership)
    {
    }

    private async Task<ulong?> HashAtAsync(long index, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(options.RequestTimeout / 2, environment.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await feed.WaitAsync(index, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }

        // Hashing a large image must not stall the peer connection's reader.
        await PoolThread.EnterAsync();
        Lazy<ulong>? hash;
        lock (_gate)
            hash = _recent.FirstOrDefault(recent => recent.Index == index).Hash;
        return hash?.Value;
    }

    private async Task<ulong?> RequestAsync(BrokerId broker, long index, CancellationToken cancellation)
    {
        byte[] request = PeerCodec.Write(3, (ref MessagePackWriter writer) =>
        {
            writer.Write((int)QuorumRequest.ImageHash);
            writer.Write(index);
            writer.Write(ImageHash.Layout);
        });
        if (await environment.Channel.CallAsync(broker, request, options.RequestTimeout, cancellation)
            is not { IsEmpty: false } response)
        {
            return null;
        }

        try
        {
            var reader = new MessagePackReader(response);
            PeerCodec.Expect(ref reader, 1);
            return reader.ReadUInt64();
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException)
        {
            environment.Log.Unreadable(broker, e);
            return null;
        }
    }

    [LoggerMessage(50, LogLevel.Error,
        "The metadata of broker {Broker} differs from the other brokers'. Run 'broker cluster health' for the remedy")]
    private static partial void LogDiverged(ILogger log, BrokerId broker);
}
