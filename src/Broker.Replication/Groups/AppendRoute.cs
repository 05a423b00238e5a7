using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Chooses the connection for one group's appends to one follower. While some of them are large, all use a
/// connection for large appends, so that other groups do not wait behind them. To keep their order, the route changes
/// only once the earlier appends are acknowledged. OWNER only.
/// </summary>
internal sealed class AppendRoute(BrokerId peer, RaftCore core, OwnerLoop loop, ReplicaHostOptions options)
{
    /// <summary>A change costs a round trip, so a group returns only after this long without a large append.</summary>
    private static readonly TimeSpan ReturnDelay = TimeSpan.FromSeconds(1);

    private long _largeUntil;
    private long? _heldSince;

    /// <summary>The channel's count of frames after this group's last one.</summary>
    private long _lastFrame;

    public BrokerId Peer => peer;

    /// <summary>Null for the main connection.</summary>
    public PeerChannel? Channel { get; private set; }

    /// <summary>Whether heartbeats may have overtaken appends that are not lost.</summary>
    public bool IsInTransit => Channel?.IsInTransit(_lastFrame) == true;

    /// <summary>Selects the route of the next append. Returns false if that has to wait for earlier ones.</summary>
    public bool Admit(bool isLarge)
    {
        if (isLarge)
            _largeUntil = loop.Now + options.InTicks(ReturnDelay);
        PeerChannel? wanted = loop.Outbox.OpenAppends(peer, areLarge: loop.Now < _largeUntil);
        if (wanted != Channel)
        {
            if (MustWait())
                return false;
            (Channel, _lastFrame) = (wanted, 0);
        }

        _heldSince = null;
        return true;
    }

    /// <summary>Takes ownership of the frame. Returns false if it was dropped.</summary>
    public bool Send(PeerFrame frame)
    {
        if (Channel is not { } channel)
            return loop.Outbox.Mesh.Send(peer, frame, PeerLane.Main);
        if (!channel.TrySend(frame, isData: true))
            return false;
        _lastFrame = channel.EntryFrames;
        return true;
    }

    // The wait is bounded, because a follower with a full disk acknowledges nothing until it gets later entries. An
    // append that overtakes another is only rejected and sent again.
    private bool MustWait() => Channel is not { IsClosed: true }
        && core.Progress(peer) is { State: ProgressState.Replicate, Abstains: false } progress
        && progress.Match + 1 < progress.Next
        && (core.Now - (_heldSince ??= core.Now) < options.Raft.ResendTicks || IsInTransit);
}
