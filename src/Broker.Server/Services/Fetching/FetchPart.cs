using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions;
using Broker.Storage;

namespace Broker.Server.Services.Fetching;

/// <summary>
/// One partition of a fetch: what was asked of it and what it gave. Used again; its slices are its own.
/// </summary>
internal sealed class FetchPart(MemoryBudget budget)
{
    public FetchKey Key { get; private set; }

    public FetchPosition Position { get; private set; }

    public int MaxBytes { get; private set; }

    /// <summary>What the session knows of it; null for a fetch that goes by no session.</summary>
    public SessionPartition? Remembered { get; private set; }

    /// <summary>Whether it is in the answer: of a session's partitions only those of which there is news.</summary>
    public bool IsTold { get; set; }

    public TopicImage? Topic { get; set; }

    public int Index => Key.Index;

    /// <summary>Null if it cannot be asked; then the error says why.</summary>
    public IPartition? Partition { get; set; }

    public ErrorCode Error { get; set; }

    /// <summary>Where the client is sent, instead of being given records here; none: nowhere.</summary>
    public BrokerId Preferred { get; set; }

    public FetchOutcome Outcome { get; set; }

    public LogSlices Slices { get; } = new() { Budget = budget };

    /// <summary>What the client is told of it.</summary>
    public ErrorCode Code => Error != ErrorCode.None ? Error : FaultCode.OfRead(Outcome.Fault);

    /// <summary>Whether there is something to tell that no waiting makes better.</summary>
    public bool IsDecided => Error != ErrorCode.None
        || Outcome.Diverging is not null
        || IsSentAway
        || (Outcome.IsRemote && Slices.Bytes > 0)
        || Outcome.Fault is not (PartitionFault.None or PartitionFault.LeaderNotReady
            or PartitionFault.OffsetNotAvailable or PartitionFault.RemoteUnavailable);

    /// <summary>Whether the client is told to read on elsewhere; not where something else has to be told.</summary>
    public bool IsSentAway =>
        Preferred != BrokerId.None && Code == ErrorCode.None && Outcome.Diverging is null;

    public void Ask(in FetchKey key, in FetchPosition position, int maxBytes, SessionPartition? remembered = null)
    {
        (Key, Position, MaxBytes, Remembered) = (key, position, maxBytes, remembered);
        (IsTold, Preferred) = (true, BrokerId.None);
    }

    /// <summary>A follower may answer, if this is one.</summary>
    public void ComeNear() => Position = Position with { IsNear = true };

    /// <summary>Whether it may answer for as long as the client takes it for the leader.</summary>
    public void Stay(bool stays) => Position = Position with { Stays = stays };

    public void Clear()
    {
        Slices.Clear();
        Slices.Connection = default;
        (Topic, Partition, Outcome, Error) = (null, null, default, ErrorCode.None);
        (Key, Remembered) = (default, null);
    }
}
