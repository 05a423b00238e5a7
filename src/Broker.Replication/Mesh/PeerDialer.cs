using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>Opens a connection and runs the handshake, each with a timeout.</summary>
internal sealed class PeerDialer(PeerMeshContext context)
{
    /// <exception cref="PeerConnectionException">
    /// With Protocol, the peer responded but one side rejected the other, or it is the wrong broker. Otherwise it
    /// carries the network's error; a connection that closed before the response counts as reset.
    /// </exception>
    public async Task<(IPeerConnection Connection, PeerIdentity Remote)> DialAsync(
        BrokerId target, HostAndPort address, PeerLane lane, CancellationToken token)
    {
        IPeerConnection connection = await ConnectAsync(address, token);
        try
        {
            return (connection, await GreetAsync(connection, target, address, lane, token));
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    private async Task<IPeerConnection> ConnectAsync(HostAndPort address, CancellationToken token)
    {
        using var expiry = new CancellationTokenSource(context.Options.ConnectTimeout, context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, token);
        try
        {
            return await context.Network.ConnectAsync(address, either.Token);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            throw new PeerConnectionException(PeerConnectionError.Unreachable, $"{address}: no response");
        }
    }

    private async Task<PeerIdentity> GreetAsync(
        IPeerConnection connection, BrokerId target, HostAndPort address, PeerLane lane, CancellationToken token)
    {
        using var expiry = new CancellationTokenSource(context.Options.HandshakeTimeout, context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, token);
        var frames = new HandshakeFrames(connection, context.Frames, either.Token);
        byte[] hello = Handshake.WriteHello(new(
            context.Self, target, lane, context.Versions.Oldest, PeerVersions.Newest, context.History?.Export(target)));
        byte[] nonce = context.Authenticator?.NewNonce(PeerChallenge.NonceBytes) ?? [];
        try
        {
            await frames.SendAsync(PeerFrameKind.Hello, hello, nonce);
            HandshakeFrame frame = await frames.ReceiveAsync();
            PeerProof proof = connection.IsAuthenticated ? PeerProof.Verified : PeerProof.None;
            if (frame.Kind == PeerFrameKind.Challenge && context.Authenticator is { } authenticator)
            {
                var challenge = new PeerChallenge(authenticator.GetKeys(), [.. hello, .. nonce], frame.Payload);
                await frames.SendAsync(PeerFrameKind.Proof, [], challenge.ProveDialer());
                frame = await frames.ReceiveAsync();
                bool isVerified = challenge.VerifyListener(frame.Header, frame.Payload);
                proof = isVerified ? PeerProof.Verified : PeerProof.Unverified;
            }

            return Accept(Handshake.ReadWelcome(frame, connection.Remote), proof, target, address);
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            throw new PeerConnectionException(PeerConnectionError.Unreachable, $"{address}: the handshake timed out");
        }
    }

    private PeerIdentity Accept(in Handshake.Welcome welcome, PeerProof proof, BrokerId target, HostAndPort address)
    {
        if (welcome.Refusal is null && context.Authenticator?.Admit(context.Self, welcome.From, proof) is { } reason)
        {
            if (context.Refusals.IsNews(welcome.From.Process, reason))
                context.Log.Refused(welcome.From, $"{address}", reason);
            throw new PeerConnectionException(PeerConnectionError.Protocol, $"{address}: {reason}");
        }

        // The observer can fence this broker permanently, and a history can cost it its votes.
        bool isTrusted = proof == PeerProof.Verified || context.Authenticator is not { RequiresProof: true };
        if (isTrusted)
        {
            context.ClusterObserver?.Invoke(context.Self.Cluster, welcome.From.Cluster);
            context.ObserveVersion(welcome.From, welcome.Version);
        }

        string? refusal = welcome.Refusal;
        if (refusal is null && target != BrokerId.None && welcome.From.Broker != target)
            refusal = $"the address belongs to broker {welcome.From.Broker}, not broker {target}";
        refusal ??= Handshake.ClusterMismatch(context.Self, welcome.From);
        if (refusal is null || (isTrusted && welcome is { Refusal: not null, History.Length: > 0 }))
            refusal = context.History?.Import(welcome.From.Broker, welcome.History) ?? refusal;
        if (refusal is null)
            return welcome.From;

        if (context.Refusals.IsNews(welcome.From.Process, refusal))
        {
            if (welcome.Reason == RefusalReason.Starting)
                context.Log.RefusedAtStart(target, $"{address}", refusal);
            else
                context.Log.RefusedBy(target, address, refusal);
        }

        throw new PeerConnectionException(PeerConnectionError.Protocol, $"{address} refused: {refusal}")
        {
            Reason = welcome.Reason,

            // A listener hides its incarnation from a dialer that fails authentication.
            RefusedBy = isTrusted && !welcome.From.Incarnation.IsEmpty ? welcome.From : null,
        };
    }
}
