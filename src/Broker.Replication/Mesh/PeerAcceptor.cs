using Broker.Model;
using MessagePack;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>Accepts peer connections: runs the handshake, rejects with a reason, and dispatches by lane.</summary>
internal sealed class PeerAcceptor(PeerMeshContext context, PeerDirectory directory, LaneRelay relay)
    : IPeerChannelReceiver
{
    /// <summary>In silence limits. A dialer that is running gives up first.</summary>
    private const int HalfOpenAfter = 4;

    /// <summary>Slows down guessing, as after a failed SASL login.</summary>
    private static readonly TimeSpan RejectionDelay = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly List<IPeerConnection> _open = [];
    private readonly List<PeerChannel> _channels = [];
    private readonly List<PeerChannel> _mainChannels = [];
    private int _handshakes;
    private bool _stopped;

    /// <summary>The peers that have dialled this broker's main lane, and are still connected.</summary>
    public PeerIdentity[] Callers
    {
        get
        {
            lock (_gate)
                return [.. _mainChannels.Select(channel => channel.Remote)];
        }
    }

    public async Task RunAsync(IPeerListener listener)
    {
        var serving = new List<Task>();
        while (await listener.AcceptAsync(CancellationToken.None) is { } connection)
        {
            serving.RemoveAll(task => task.IsCompleted);
            if (Interlocked.Increment(ref _handshakes) > context.Options.PendingHandshakes || !Track(connection))
            {
                Interlocked.Decrement(ref _handshakes);
                await connection.DisposeAsync();
                continue;
            }

            serving.Add(ServeAsync(connection));
        }

        await Waiting.AllAsync(serving);
    }

    public ValueTask StopAsync()
    {
        List<IPeerConnection> open;
        lock (_gate)
            (_stopped, open) = (true, [.. _open]);

        open.ForEach(connection => connection.CloseInOrder());
        return CloseAllAsync();
    }

    public async ValueTask CloseAllAsync()
    {
        List<IPeerConnection> open;
        lock (_gate)
            open = [.. _open];

        foreach (IPeerConnection connection in open)
            await connection.DisposeAsync();
    }

    /// <summary>Closes the connections that carry a peer's messages and calls.</summary>
    public async Task CloseAsync(BrokerId peer)
    {
        List<PeerChannel> channels;
        lock (_gate)
            channels = _channels.FindAll(each => each.Remote.Broker == peer);

        foreach (PeerChannel channel in channels)
            await channel.CloseAsync();
    }

    /// <summary>
    /// Call once per ping interval. Closes the connections on which pings have stopped: if the dialer closed one during
    /// a network partition, or lost power, only the slower TCP keepalive would end it.
    /// </summary>
    public async Task CloseHalfOpenAsync()
    {
        (TimeSpan interval, TimeSpan limit) = (context.Options.PingInterval, context.Options.SilenceLimit);
        List<PeerChannel> silent;
        lock (_gate)
            silent = _channels.FindAll(each => each.Activity.HasTimedOut(interval, HalfOpenAfter * limit));

        foreach (PeerChannel channel in silent.Where(each => !each.Activity.HasUnreadData))
            await channel.CloseAsync();
    }

    public void Received(PeerChannel channel, in ReceivedFrame frame)
    {
        switch (frame.Kind)
        {
            case PeerFrameKind.Messages or PeerFrameKind.Entries or PeerFrameKind.Beat:
                if (context.IsOfThisCluster(channel.Remote) && directory.Messages is { } messages)
                    messages.Received(channel.Remote, frame);
                else
                    frame.Release();
                return;
            case PeerFrameKind.Ping:
                channel.TrySend(context.Frames.Begin(PeerFrameKind.Pong).Seal());
                ObserveProcess(channel.Remote, channel.Address);
                break;
            case PeerFrameKind.Identity:
                Identify(channel, frame);
                break;
            case PeerFrameKind.Request:
                _ = AnswerAsync(channel, PeerCalls.ReadRequest(frame), frame.Payload.ToArray());
                break;
        }

        frame.Release();
    }

    private async Task ServeAsync(IPeerConnection connection)
    {
        bool handedOver = false;
        try
        {
            Handshake.Hello? hello = await GreetAsync(connection);
            if (hello is { Lane: PeerLane.Metadata, From: { } peer })
                handedOver = HandOver(peer, connection.DetachPolledStream, directory.Streams);
            else if (hello is { Lane: PeerLane.Tunnel, From: { } opener })
                handedOver = context.IsOfThisCluster(opener)
                    && HandOver(opener, connection.DetachStream, directory.Tunnels);
            else if (hello is { Lane: PeerLane.Routing })
                await directory.RoutingLanes!(connection);
            else if (hello is { Lane: PeerLane.Relay, From: { } origin } && context.IsOfThisCluster(origin))
                await relay.ServeAsync(connection, directory.Stopping);
            else if (hello is { Lane: not PeerLane.Relay } greeted)
                await RunAsync(connection, greeted);
        }
        catch (PeerConnectionException failure)
        {
            if (failure.Error == PeerConnectionError.Protocol && IsNews(connection.Remote, failure.Message))
                context.Log.BadConnection(connection.Remote, failure.Message);
        }
        finally
        {
            lock (_gate)
                _open.Remove(connection);
            if (!handedOver)
                await connection.DisposeAsync();
        }
    }

    private async Task RunAsync(IPeerConnection connection, Handshake.Hello greeted)
    {
        if (greeted.Lane != PeerLane.Main)
        {
            await RunAsync(new PeerChannel(connection, greeted.From, context, this));
            return;
        }

        directory.Messages?.SessionChanged(greeted.From);
        var channel = new PeerChannel(connection, greeted.From, context, this);
        lock (_gate)
        {
            _mainChannels.Add(channel);
            context.Inbound[greeted.From.Broker] = channel.Activity;
        }

        try
        {
            await RunAsync(channel);
        }
        finally
        {
            RemoveInbound(channel);
            directory.Messages?.SessionChanged(greeted.From);
        }
    }

    // The handshake of a connection that its dialer has given up can finish after that of its successor.
    private void RemoveInbound(PeerChannel ended)
    {
        BrokerId peer = ended.Remote.Broker;
        lock (_gate)
        {
            _mainChannels.Remove(ended);
            if (ended.HasReceivedEnd)
                context.InboundClosedAt[peer] = context.Time.GetTimestamp();
            if (_mainChannels.FindLast(each => each.Remote.Broker == peer) is { } open)
                context.Inbound[peer] = open.Activity;
            else
                context.Inbound.TryRemove(peer, out _);
        }
    }

    private async Task RunAsync(PeerChannel channel)
    {
        lock (_gate)
            _channels.Add(channel);
        try
        {
            await channel.RunAsync();
        }
        finally
        {
            lock (_gate)
                _channels.Remove(channel);
        }
    }

    // Returns null if the dialer was rejected or the handshake timed out.
    private async Task<Handshake.Hello?> GreetAsync(IPeerConnection connection)
    {
        using var expiry = new CancellationTokenSource(context.Options.HandshakeTimeout, context.Time);
        var frames = new HandshakeFrames(connection, context.Frames, expiry.Token);
        try
        {
            HandshakeFrame first = await frames.ReceiveAsync();
            Handshake.Hello hello = Handshake.ReadHello(first, connection.Remote);
            (PeerProof proof, PeerChallenge? challenge) =
                connection.IsAuthenticated ? (PeerProof.Verified, null) : await ChallengeAsync(frames, first);
            PeerIdentity shown = context.Self;
            byte[]? history = null;
            RefusalReason? reason = null;
            string? refusal = context.Authenticator?.Admit(context.Self, hello.From, proof);
            if (refusal is not null)
            {
                shown = IdentityForRejected(hello.From);
                await Task.Delay(RejectionDelay, context.Time, expiry.Token);
            }
            else if (hello.Lane != PeerLane.Command)
            {
                context.ClusterObserver?.Invoke(context.Self.Cluster, hello.From.Cluster);
                ObserveProcess(hello.From, connection.Remote);
                context.ObserveVersion(hello.From, hello.Newest);
                (refusal, reason) = RefusalOf(hello);
                if (refusal is null)
                {
                    refusal = context.History?.Import(hello.From.Broker, hello.History);
                    history = context.History?.Export(hello.From.Broker);
                }
            }

            byte[] welcome = Handshake.WriteWelcome(
                new Handshake.Welcome(shown, Math.Min(hello.Newest, PeerVersions.Newest), refusal, reason, history));
            if (refusal is not null && context.Refusals.IsNews(hello.From.Process, refusal))
            {
                if (reason == RefusalReason.Starting)
                    context.Log.RefusedAtStart(hello.From.Broker, connection.Remote, refusal);
                else
                    context.Log.Refused(hello.From, connection.Remote, refusal);
            }

            await frames.SendAsync(PeerFrameKind.Welcome, welcome, challenge?.ProveListener(welcome) ?? []);
            if (refusal is not null)
                return null;

            if (hello.Lane != PeerLane.Command)
                directory.HeardOf(hello.From.Broker);
            return hello;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref _handshakes);
        }
    }

    private async Task<(PeerProof, PeerChallenge?)> ChallengeAsync(HandshakeFrames frames, HandshakeFrame hello)
    {
        if (context.Authenticator is not { } authenticator || hello.Payload.Length != PeerChallenge.NonceBytes)
            return (PeerProof.None, null);

        byte[] nonce = authenticator.NewNonce(PeerChallenge.NonceBytes);
        var challenge = new PeerChallenge(authenticator.GetKeys(), [.. hello.Header, .. hello.Payload], nonce);
        await frames.SendAsync(PeerFrameKind.Challenge, [], nonce);
        HandshakeFrame response = await frames.ReceiveAsync();
        bool isVerified = response.Kind == PeerFrameKind.Proof && challenge.VerifyDialer(response.Payload);
        return (isVerified ? PeerProof.Verified : PeerProof.Unverified, challenge);
    }

    private void ObserveProcess(PeerIdentity caller, string address)
    {
        if (Handshake.ClusterMismatch(context.Self, caller) is null)
            context.Duplicates.Observe(directory.RunningAs(caller.Broker), caller, address);
    }

    private (string? Text, RefusalReason? Reason) RefusalOf(in Handshake.Hello hello)
    {
        string? mismatch = context.Versions.Refusal(context.Self.Broker, hello.From.Broker, hello.Oldest, hello.Newest)
            ?? Handshake.Refusal(context.Self, hello);
        if (mismatch is not null)
            return (mismatch, null);
        if (Handshake.Twin(directory.SessionWith(hello.From.Broker), hello.From) is { } twin)
            return (twin, RefusalReason.CopiedDirectory);
        if (context.Admitted?.Contains(hello.From.Broker) == false)
            return ("the site is being switched without it", null);
        if (hello.Lane == PeerLane.Metadata && directory.Streams is null)
            return ("the metadata quorum is not running on this broker", RefusalReason.Starting);
        if (hello.Lane == PeerLane.Routing && (directory.RoutingLanes is null || !context.IsOfThisCluster(hello.From)))
            return ("the broker does not serve clients yet", RefusalReason.Starting);
        return default;
    }

    // With the incarnation, the caller could pose as this broker. Where brokers may lack credentials, the cluster id
    // must still fence one that a recovery left out.
    private PeerIdentity IdentityForRejected(PeerIdentity caller)
    {
        bool showsCluster = context.Authenticator is { RequiresProof: false } && !caller.Cluster.IsEmpty;
        return new(showsCluster ? context.Self.Cluster : ClusterId.Empty, context.Self.Broker, default, default);
    }

    private static bool HandOver(PeerIdentity peer, Func<Stream> detach, Action<PeerIdentity, Stream>? streams)
    {
        if (streams is null)
            return false;

        streams(peer, detach());
        return true;
    }

    // The caller has not named its process, and each of its attempts comes from another port.
    private bool IsNews(string remote, string reason)
    {
        string host = HostAndPort.TryParse(remote, out HostAndPort from) ? from.Host : remote;
        return context.Refusals.IsNews(default, $"{host} {reason.Replace(remote, "", StringComparison.Ordinal)}");
    }

    private void Identify(PeerChannel channel, in ReceivedFrame frame)
    {
        PeerIdentity peer = Handshake.ReadIdentity(frame, channel.Address);
        if (peer.Broker != channel.Remote.Broker || peer.Process != channel.Remote.Process)
            throw new PeerConnectionException(PeerConnectionError.Protocol, $"{channel.Address} changed its identity");

        if (Handshake.ClusterMismatch(context.Self, peer) is { } mismatch)
        {
            if (context.Refusals.IsNews(peer.Process, mismatch))
                context.Log.Refused(peer, channel.Address, mismatch);
            throw new PeerConnectionException(PeerConnectionError.Protocol, mismatch);
        }

        channel.Remote = peer;
    }

    private async Task AnswerAsync(PeerChannel channel, PeerCalls.Request request, ReadOnlyMemory<byte> body)
    {
        PeerReply reply = await HandleAsync(channel, request.Method, body);
        channel.TrySend(PeerCalls.WriteResponse(context.Frames.Begin(PeerFrameKind.Response), request.Id, reply));
    }

    private async ValueTask<PeerReply> HandleAsync(PeerChannel channel, PeerMethod method, ReadOnlyMemory<byte> body)
    {
        if (directory.HandlerOf(method) is not { } handler)
            return new PeerReply(PeerCallStatus.UnknownMethod, default);

        if (!channel.TryEnterCall())
            return new PeerReply(PeerCallStatus.Busy, default);

        try
        {
            return new PeerReply(PeerCallStatus.Ok, await handler(channel.Remote, body, directory.Stopping));
        }
        catch (Exception failure)
        {
            if (!directory.Stopping.IsCancellationRequested)
                context.Log.HandlerFailed(method, channel.Remote.Broker, failure);
            return new PeerReply(PeerCallStatus.Failed, default);
        }
        finally
        {
            channel.LeaveCall();
        }
    }

    private bool Track(IPeerConnection connection)
    {
        lock (_gate)
        {
            if (!_stopped)
                _open.Add(connection);
            return !_stopped;
        }
    }
}
