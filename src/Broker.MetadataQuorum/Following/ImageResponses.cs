using Broker.Metadata;

namespace Broker.MetadataQuorum;

/// <summary>
/// Encodes the fetch responses that carry a whole image. Every observer of a starting cluster needs one, so they are
/// encoded one at a time, and shared. Thread-safe.
/// </summary>
internal sealed class ImageResponses(ImageFeed feed)
{
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly WeakReference<byte[]> _bytes = new([]);
    private (MetadataLeadership Leadership, int Relays) _header;
    private long _index = -1;

    /// <summary>The image is at least as new as the feed's at the time of the call.</summary>
    public async Task<byte[]> EncodeAsync(MetadataLeadership leadership, int relays, CancellationToken cancellation)
    {
        long wanted = feed.Image.Index;

        // The caller is the reader of a peer connection.
        await PoolThread.EnterAsync();
        await _turn.WaitAsync(cancellation);
        try
        {
            if (_index >= wanted && _header == (leadership, relays) && _bytes.TryGetTarget(out byte[]? shared))
                return shared;

            ClusterImage image = feed.Image;
            byte[] bytes = PeerCodec.FeedResponse(leadership, relays, image);
            (_header, _index) = ((leadership, relays), image.Index);
            _bytes.SetTarget(bytes);
            return bytes;
        }
        finally
        {
            _turn.Release();
        }
    }
}
