using System.Buffers;
using Broker.Model;
using MessagePack;

namespace Broker.Replication;

/// <summary>
/// Carries a call over other brokers. Each one forwards it by its own routes, and the target handles it as a direct
/// call of the origin. The response is the target's status in one byte, followed by its body. Thread-safe.
/// </summary>
internal sealed class CallRelay
{
    public static readonly PeerCall<Envelope, PeerReply> Call = new(
        PeerMethods.Relay,
        new(envelope => envelope.Encode(), Envelope.Decode),
        new(
            reply => (byte[])[(byte)reply.Status, .. reply.Body.Span],
            body => new((PeerCallStatus)body.Span[0], body[1..])))
    {
        Path = PeerCallPath.Direct,
    };

    private readonly PeerMesh _mesh;
    private readonly PeerDirectory _directory;
    private long _calls;

    public CallRelay(PeerMesh mesh, PeerDirectory directory)
    {
        (_mesh, _directory) = (mesh, directory);
        mesh.Serve(Call, (_, envelope, token) => ServeAsync(envelope, token));
    }

    public long Calls => Interlocked.Read(ref _calls);

    private bool RequiresProof => _mesh.Context.Authenticator is { RequiresProof: true };

    public ValueTask<PeerReply> CallAsync(
        BrokerId via, BrokerId peer, PeerMethod method, ReadOnlyMemory<byte> body, TimeSpan timeout,
        CancellationToken token) =>
        SendAsync(via, new Envelope(_mesh.Self, peer, method, timeout, PeerTopology.MaxHops, false, body), token);

    /// <summary>Sends a call over a chosen broker, to test that route.</summary>
    public async ValueTask<PeerResult<TResponse>> ProbeAsync<TRequest, TResponse>(
        BrokerId via, BrokerId peer, PeerCall<TRequest, TResponse> call, TRequest request, TimeSpan timeout)
    {
        PeerReply reply =
            await CallAsync(via, peer, call.Method, call.Request.Encode(request), timeout, CancellationToken.None);
        return call.ResultOf(request, reply, peer, _mesh.Context.Log);
    }

    private async ValueTask<PeerReply> ServeAsync(Envelope call, CancellationToken token)
    {
        if (call.Target == _mesh.Self.Broker)
        {
            // A caller that the handshake would reject must not get in through a less strict broker.
            if (Handshake.ClusterMismatch(_mesh.Self, call.Origin) is not null || (RequiresProof && call.IsUnverified))
                return new PeerReply(PeerCallStatus.Unavailable, default);

            return _directory.HandlerOf(call.Method) is { } handler
                ? new PeerReply(PeerCallStatus.Ok, await handler(call.Origin, call.Body, token))
                : new PeerReply(PeerCallStatus.UnknownMethod, default);
        }

        BrokerId via = _mesh.Topology.RelayTo(call.Target);
        BrokerId next = via == BrokerId.None ? call.Target : via;
        bool isUnverified = call.IsUnverified || _mesh.Context.Authenticator is { RequiresProof: false };
        return call.HopsLeft > 1
            ? await SendAsync(next, call with { HopsLeft = call.HopsLeft - 1, IsUnverified = isUnverified }, token)
            : new PeerReply(PeerCallStatus.Unavailable, default);
    }

    private async ValueTask<PeerReply> SendAsync(BrokerId next, Envelope call, CancellationToken token)
    {
        if (call.Method != LinkReport.Call.Method)
            Interlocked.Increment(ref _calls);
        PeerResult<PeerReply> reply = await _mesh.SendAsync(next, Call, call, call.Timeout, token);
        return reply.Status switch
        {
            PeerCallStatus.Ok => reply.Value,
            PeerCallStatus.UnknownMethod => new PeerReply(PeerCallStatus.Unavailable, default),
            _ => new PeerReply(reply.Status, default),
        };
    }

    /// <param name="IsUnverified">A broker on the route admits peers without the secret.</param>
    internal sealed record Envelope(
        PeerIdentity Origin, BrokerId Target, PeerMethod Method, TimeSpan Timeout, int HopsLeft, bool IsUnverified,
        ReadOnlyMemory<byte> Body)
    {
        public static Envelope Decode(ReadOnlyMemory<byte> bytes)
        {
            var reader = new MessagePackReader(bytes);
            return new Envelope(
                Handshake.ReadIdentity(ref reader),
                new BrokerId(reader.ReadInt32()),
                new PeerMethod(reader.ReadInt32()),
                TimeSpan.FromMilliseconds(reader.ReadInt64()),
                reader.ReadInt32(),
                reader.ReadBoolean(),
                bytes[(int)reader.Consumed..]);
        }

        public ReadOnlyMemory<byte> Encode()
        {
            var bytes = new ArrayBufferWriter<byte>();
            var writer = new MessagePackWriter(bytes);
            Handshake.WriteIdentity(ref writer, Origin);
            writer.Write(Target.Value);
            writer.Write(Method.Number);
            writer.Write((long)Timeout.TotalMilliseconds);
            writer.Write(HopsLeft);
            writer.Write(IsUnverified);
            writer.Flush();
            bytes.Write(Body.Span);
            return bytes.WrittenMemory;
        }
    }
}
