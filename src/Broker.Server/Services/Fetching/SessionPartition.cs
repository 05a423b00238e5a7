using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// A fetch session's state for one partition: the last requested position, and the offsets last returned. The session's
/// lock guards it.
/// </summary>
internal sealed class SessionPartition(FetchKey key, ActivePartitions active) : PartitionWaiter
{
    // No partition has this offset, so the next result counts as a change.
    private static readonly Offset NotTold = new(-1);

    private Offset _highWatermark = NotTold;
    private Offset _logStart = NotTold;

    public FetchKey Key => key;

    /// <summary>Rises when it returns records. The lowest is read first, so that full responses starve none.</summary>
    public long Turn { get; set; }

    /// <summary>Whether the next fetch reads it. Otherwise <see cref="Watched"/> is set.</summary>
    public bool IsActive { get; set; }

    /// <summary>The current request gives it a new position, as after each response with its records.</summary>
    public bool IsListed { get; set; }

    /// <summary>The replica that will wake it, or null.</summary>
    public IPartition? Watched { get; set; }

    /// <summary>In an implicit session: its encoded result, which is repeated while it is quiet.</summary>
    public byte[]? Response { get; set; }

    public FetchPosition Position { get; private set; }

    public int MaxBytes { get; private set; }

    public void Ask(in FetchPosition position, int maxBytes) => (Position, MaxBytes) = (position, maxBytes);

    public override void Wake() => active.OnChanged(this);

    /// <param name="replica">Null only ends the current watch.</param>
    public void Watch(IPartition? replica)
    {
        if (replica == Watched)
            return;
        Watched?.Unwatch(this);
        (Watched = replica)?.Watch(this);
    }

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
