using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// A fetch session's state for one partition: the last requested position, and the offsets last returned. The session's
/// lock guards it.
/// </summary>
internal sealed class SessionPartition
{
    // No partition has this offset, so the next result counts as a change.
    private static readonly Offset NotTold = new(-1);

    private Offset _highWatermark = NotTold;
    private Offset _logStart = NotTold;

    public SessionPartition(in FetchKey key)
    {
        Key = key;
        Node = new LinkedListNode<SessionPartition>(this);
    }

    public FetchKey Key { get; }

    public LinkedListNode<SessionPartition> Node { get; }

    public FetchPosition Position { get; private set; }

    public int MaxBytes { get; private set; }

    public void Ask(in FetchPosition position, int maxBytes) => (Position, MaxBytes) = (position, maxBytes);

    /// <summary>
    /// Records a result, and returns whether it must be sent: it has records, an error, a redirect, a diverging epoch,
    /// or a changed high watermark or log start offset.
    /// </summary>
    public bool Learn(FetchPart part)
    {
        bool isNews = part.Slices.Bytes > 0
            || part.IsSentAway
            || part.Outcome.HighWatermark != _highWatermark
            || part.Outcome.LogStart != _logStart;
        (_highWatermark, _logStart) = (part.Outcome.HighWatermark, part.Outcome.LogStart);
        if (part.Code == ErrorCode.None && part.Outcome.Diverging is null)
            return isNews;

        // Ensures that the first result after the error or divergence is sent too.
        (_highWatermark, _logStart) = (NotTold, NotTold);
        return true;
    }
}
