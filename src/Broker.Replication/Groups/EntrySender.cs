using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>Turns a leader's append messages into frames with the entries' bytes. OWNER only.</summary>
internal sealed class EntrySender(GroupContext context, GroupOwner owner)
{
    private readonly List<BrokerId> _refused = [];

    /// <summary>For the followers that ever got a large append.</summary>
    private AppendRoute[] _routes = [];

    public bool HasRefused => _refused.Count > 0;

    /// <inheritdoc cref="AppendRoute.Admit"/>
    public bool Admit(BrokerId peer, long bytes)
    {
        bool isLarge = bytes > context.Options.LargeAppendBytes;
        AppendRoute? route = RouteTo(peer);
        if (route is null && isLarge)
            _routes = [.. _routes, route = new AppendRoute(peer, owner.Core, context.Mesh, context.Options)];
        return route?.Admit(isLarge) ?? true;
    }

    /// <inheritdoc cref="AppendRoute.IsInTransit"/>
    public bool IsInTransit(BrokerId peer) => RouteTo(peer)?.IsInTransit == true;

    public void Send(in RaftMessage message, bool isFull)
    {
        // The peer is disconnected. Its next session starts with a probe.
        if (context.Mesh.SessionWith(message.To) is null)
            return;

        LogSlices slices = owner.Loop.Slices;
        ReadOutcome outcome = owner.Log.Log.TryReadFramesFromMemory(
            message.PrevIndex + 1, message.LastIndex, int.MaxValue, slices);
        bool sent = outcome switch
        {
            ReadOutcome.Ok => SendFrame(message, slices, isFull),
            ReadOutcome.NotInMemory => context.CatchUp.TryAdd(owner, message),
            _ => false,
        };
        slices.Clear();
        if (!sent && !_refused.Contains(message.To))
            _refused.Add(message.To);
    }

    /// <summary>
    /// Probes the peers whose entries could not be sent. This waits for the next tick, because a queue was full.
    /// </summary>
    public void Tick(RaftCore core)
    {
        foreach (BrokerId peer in _refused)
            core.PeerSession(peer);
        _refused.Clear();
    }

    private bool SendFrame(in RaftMessage message, LogSlices slices, bool isFull)
    {
        PeerFrame frame = context.Mesh.Context.Frames.Begin(PeerFrameKind.Entries);
        GroupMessageCodec.Write(frame, owner.Id, message, isFull);
        slices.AddTo(frame);
        frame.Seal();
        return RouteTo(message.To)?.Send(frame) ?? context.Mesh.Send(message.To, frame, PeerLane.Main);
    }

    private AppendRoute? RouteTo(BrokerId peer)
    {
        foreach (AppendRoute route in _routes)
        {
            if (route.Peer == peer)
                return route;
        }

        return null;
    }
}
