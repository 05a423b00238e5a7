using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>Turns a leader's append messages into frames with the entries' bytes. OWNER only.</summary>
internal sealed class EntrySender(GroupContext context, GroupOwner owner)
{
    private readonly List<BrokerId> _refused = [];

    /// <summary>For the followers that ever got a large append, or frequent small ones.</summary>
    private AppendRoute[] _routes = [];

    /// <summary>For the followers whose appends go through the catch-up lane.</summary>
    private CatchUpStream[] _streams = [];

    public bool HasRefused => _refused.Count > 0;

    /// <inheritdoc cref="AppendRoute.Admit"/>
    public bool Admit(BrokerId peer, long bytes)
    {
        if (StreamTo(peer) is { } stream && owner.Core.Progress(peer) is { } progress)
        {
            if (StaysInLane(stream, progress))
            {
                // Further appends may be admitted before this one is sent.
                stream.HasReachedLogEnd = false;
                return true;
            }

            // An append on another connection would overtake those in the lane.
            if (progress.State == ProgressState.Replicate && progress.Match + 1 < progress.Next && stream.IsInTransit)
                return false;
            End(stream);
        }

        bool isLarge = bytes > context.Options.LargeAppendBytes;
        AppendRoute? route = RouteTo(peer);
        if (route is null && (isLarge || context.Mesh.SpreadsSmallAppends(peer)))
            _routes = [.. _routes, route = new AppendRoute(peer, owner.Core, owner.Loop, context.Options)];
        return route?.Admit(isLarge) ?? true;
    }

    /// <inheritdoc cref="AppendRoute.IsInTransit"/>
    public bool IsInTransit(BrokerId peer) =>
        RouteTo(peer)?.IsInTransit == true || StreamTo(peer)?.IsInTransit == true;

    public void Send(in RaftMessage message, bool isFull)
    {
        // The peer is disconnected. Its next session starts with a probe.
        if (context.Mesh.SessionWith(message.To) is null)
            return;

        bool isProbe = owner.Core.Progress(message.To)?.State != ProgressState.Replicate;
        LogSlices slices = owner.Loop.Slices;
        ReadOutcome outcome = StreamTo(message.To) is null
            ? owner.Log.Log.TryReadFramesFromMemory(message.PrevIndex + 1, message.LastIndex, int.MaxValue, slices)
            : ReadOutcome.NotInMemory;
        try
        {
            if (isProbe)
                context.Validator.CheckProbe(owner.Id, slices);
            if (outcome == ReadOutcome.NotInMemory)
                SendThroughLane(message, isProbe);
            else if (!(outcome == ReadOutcome.Ok && TrySend(message, slices, isFull)) && !_refused.Contains(message.To))
                _refused.Add(message.To);
        }
        finally
        {
            slices.Clear();
        }
    }

    /// <summary>Call when the log has grown by this many bytes.</summary>
    public void Written(long bytes)
    {
        foreach (CatchUpStream stream in _streams)
        {
            if (owner.Core.Progress(stream.Peer) is not { } progress)
                End(stream);
            else if (progress.State == ProgressState.Replicate)
                stream.Credit(bytes);
        }
    }

    /// <summary>Call when the leadership ends.</summary>
    public void EndCatchUp() => Array.ForEach(_streams, End);

    /// <summary>
    /// Probes the peers whose entries could not be sent. This waits for the next tick, because a queue was full.
    /// </summary>
    public void Tick(RaftCore core)
    {
        foreach (BrokerId peer in _refused)
            core.PeerSession(peer);
        _refused.Clear();
    }

    // A follower that left the lane at the start of the tail cache would fall out of it again while the lane drains.
    private bool StaysInLane(CatchUpStream stream, in ReplicaProgress progress) =>
        !owner.Log.Log.IsInMemory(progress.Next)
        || (progress.State == ProgressState.Replicate && !stream.HasReachedLogEnd);

    private void SendThroughLane(in RaftMessage message, bool isProbe)
    {
        if (StreamTo(message.To) is not { } stream)
            _streams = [.. _streams, stream = new CatchUpStream(owner, message.To)];
        stream.HasReachedLogEnd = message.LastIndex == owner.Log.Log.LastIndex;
        context.CatchUp.Add(stream, new CatchUpRead(message, owner.Log.Log.Truncations, isProbe));
    }

    private void End(CatchUpStream stream)
    {
        stream.Clear();
        _streams = Array.FindAll(_streams, other => other != stream);
    }

    private CatchUpStream? StreamTo(BrokerId peer)
    {
        foreach (CatchUpStream stream in _streams)
        {
            if (stream.Peer == peer)
                return stream;
        }

        return null;
    }

    private bool TrySend(in RaftMessage message, LogSlices slices, bool isFull)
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
