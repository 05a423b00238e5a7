using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions;
using Broker.Storage;

namespace Broker.Server.Services.Fetching;

/// <summary>The request and the result for one partition of a fetch. It is reused, and owns its slices.</summary>
internal sealed class FetchPart(MemoryBudget budget)
{
    public FetchKey Key { get; private set; }

    public FetchPosition Position { get; private set; }

    public int MaxBytes { get; private set; }

    /// <summary>The partition's state in the fetch session; null for a fetch without a session.</summary>
    public SessionPartition? Remembered { get; private set; }

    /// <summary>Whether it is in the response. An incremental fetch omits the partitions without changes.</summary>
    public bool IsTold { get; set; }

    public TopicImage? Topic { get; set; }

    public int Index => Key.Index;

    /// <summary>Null if the partition cannot be read here; <see cref="Error"/> has the reason.</summary>
    public IPartition? Partition { get; set; }

    public ErrorCode Error { get; set; }

    /// <summary>The preferred read replica, which the client gets instead of records; none to read here.</summary>
    public BrokerId Preferred { get; set; }

    public FetchOutcome Outcome { get; set; }

    public LogSlices Slices { get; } = new() { Budget = budget };

    /// <summary>Whether the last read left readable records behind, so that waiting cannot add to it.</summary>
    public bool IsFull => (Slices.Bytes > 0 ? Slices.NextOffset : Position.Offset)
        < (Position.ReadCommitted ? Outcome.LastStable : Outcome.HighWatermark);

    /// <summary>Its session has watched it since before the read, and only a wake-up can change its result.</summary>
    public bool IsWatched { get; set; }

    /// <summary>
    /// The replica's <see cref="IPartition.Changes"/> before the first read; null if it did not lead. What a follower
    /// may serve also changes with time.
    /// </summary>
    public long? LeaderChanges { get; set; }

    public bool WasRead { get; set; }

    /// <summary>Whether another read would find nothing again.</summary>
    public bool IsUnchanged => WasRead && LeaderChanges is { } seen && seen == Partition?.Changes && IsCaughtUp;

    /// <summary>Whether the last read found nothing to return, to report or to retry.</summary>
    public bool IsCaughtUp => Error == ErrorCode.None && Slices.Bytes == 0 && !IsFull && MaxBytes > 0
        && Outcome is { Fault: PartitionFault.None, Diverging: null, IsRemote: false };

    /// <summary>Whether the last read's result holds until its session's watch fires.</summary>
    public bool MayBecomeQuiet => IsWatched && IsCaughtUp;

    /// <summary>The error code to return for the partition.</summary>
    public ErrorCode Code => Error != ErrorCode.None ? Error : FaultCode.OfRead(Outcome.Fault);

    /// <summary>Whether the partition has a result that must be returned without further waiting.</summary>
    public bool IsDecided => Error != ErrorCode.None
        || Outcome.Diverging is not null
        || IsSentAway
        || (Outcome.IsRemote && Slices.Bytes > 0)
        || Outcome.Fault is not (PartitionFault.None or PartitionFault.LeaderNotReady
            or PartitionFault.OffsetNotAvailable or PartitionFault.RemoteUnavailable);

    /// <summary>
    /// Whether the client is redirected to another replica. An error or a diverging epoch takes precedence.
    /// </summary>
    public bool IsSentAway =>
        Preferred != BrokerId.None && Code == ErrorCode.None && Outcome.Diverging is null;

    public void Ask(in FetchKey key, in FetchPosition position, int maxBytes, SessionPartition? remembered = null)
    {
        (Key, Position, MaxBytes, Remembered) = (key, position, maxBytes, remembered);
        (IsTold, IsWatched, WasRead, LeaderChanges, Preferred) = (true, false, false, null, BrokerId.None);
    }

    /// <summary>Lets this replica serve the fetch even if it is a follower.</summary>
    public void ComeNear() => Position = Position with { IsNear = true };

    /// <summary>Sets whether a former leader may keep serving a client that still regards it as the leader.</summary>
    public void Stay(bool stays) => Position = Position with { Stays = stays };

    public void Clear()
    {
        Slices.Clear();
        Slices.Connection = default;
        (Topic, Partition, Outcome, Error) = (null, null, default, ErrorCode.None);
        (Key, Remembered) = (default, null);
    }
}
