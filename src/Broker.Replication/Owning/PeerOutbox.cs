using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Batches the messages of one owner loop's round into one frame per peer, so the heartbeats, votes and responses of
/// thousands of groups cost few frames. Entries go in frames of their own. OWNER only.
/// </summary>
internal sealed class PeerOutbox(PeerMesh mesh)
{
    private const int FrameBytes = 256 * 1024;

    private readonly List<(BrokerId Peer, PeerFrame Frame)> _frames = [];
    private readonly List<BrokerId> _waking = [];
    private int? _sender;

    public PeerMesh Mesh => mesh;

    /// <summary>
    /// The connection for this loop's appends, or null for the main one. Its groups share it, so that a round's appends
    /// to a peer take one system call.
    /// </summary>
    public PeerChannel? OpenAppends(BrokerId peer, bool areLarge) =>
        mesh.OpenAppends(peer, _sender ??= mesh.NewSender(), areLarge);

    public void Add(PartitionId group, in RaftMessage message, bool senderIsFull)
    {
        if (message.Kind == MessageKind.Wake && !_waking.Contains(message.To))
            _waking.Add(message.To);

        PeerFrame frame = FrameFor(message.To);
        GroupMessageCodec.Write(frame, group, message, senderIsFull);
        if (frame.Length >= FrameBytes)
            SendTo(message.To, frame);
    }

    /// <summary>
    /// Sends the round's frames. A frame for a peer without a session is dropped, as the network might do.
    /// </summary>
    public void Send()
    {
        foreach ((BrokerId peer, PeerFrame frame) in _frames)
            Send(peer, frame);
        _frames.Clear();
        _waking.Clear();
    }

    private PeerFrame FrameFor(BrokerId peer)
    {
        foreach ((BrokerId other, PeerFrame frame) in _frames)
        {
            if (other == peer)
                return frame;
        }

        PeerFrame begun = mesh.Context.Frames.Begin(PeerFrameKind.Messages);
        _frames.Add((peer, begun));
        return begun;
    }

    private void SendTo(BrokerId peer, PeerFrame frame)
    {
        _frames.RemoveAll(pair => pair.Frame == frame);
        Send(peer, frame);
    }

    // A hibernating replica relies on wake messages, so either the message is sent or the session ends.
    private void Send(BrokerId peer, PeerFrame frame)
    {
        if (!mesh.Send(peer, frame.Seal(), PeerLane.Main) && _waking.Contains(peer))
            mesh.EndSession(peer);
    }
}
