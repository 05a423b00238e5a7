using System.Buffers;
using Broker.Model;
using MessagePack;

namespace Broker.Replication;

/// <summary>
/// Opens routing lanes and tunnels through other brokers while the direct link is down. The caller dials the first
/// broker of the route on the relay lane and names the target. That broker opens the next connection, responds with an
/// empty frame, and then copies in both directions until either connection ends. Thread-safe.
/// </summary>
internal sealed class LaneRelay(PeerMesh mesh)
{
    /// <summary>The limit of the routing lane.</summary>
    private const int MaxFrameBytes = 128 << 20;

    private int _fallbacks;

    private TimeSpan HopTimeout => mesh.Context.Options.ConnectTimeout + mesh.Context.Options.HandshakeTimeout;

    /// <exception cref="PeerConnectionException">The broker is unreachable or refused the connection.</exception>
    public async Task<IPeerConnection> OpenAsync(
        BrokerId target, HostAndPort address, PeerLane lane, int hopsLeft, CancellationToken token)
    {
        if (hopsLeft > 1 && mesh.DirectLinkWith(mesh.Topology.RelayTo(target)) is { } via)
            return await OpenThroughAsync(via, target, lane, hopsLeft, token);

        try
        {
            return (await new PeerDialer(mesh.Context).DialAsync(target, address, lane, token)).Connection;
        }
        catch (PeerConnectionException failure) when (
            failure.Error != PeerConnectionError.Protocol && hopsLeft > 1 && mesh.CanCallDirectly(target))
        {
            // A stateful firewall can block new connections and keep the established link, which then has no route.
            PeerLinkState[] others = [.. mesh.DirectLinks.Where(link => link.IsTwoWay && link.Peer != target)];
            if (others.Length == 0)
                throw;

            PeerLinkState next = others[(uint)Interlocked.Increment(ref _fallbacks) % others.Length];
            return await OpenThroughAsync(next, target, lane, hopsLeft: 2, token);
        }
    }

    private async Task<IPeerConnection> OpenThroughAsync(
        PeerLinkState via, BrokerId target, PeerLane lane, int hopsLeft, CancellationToken token)
    {
        IPeerConnection connection =
            (await new PeerDialer(mesh.Context).DialAsync(via.Peer, via.Address, PeerLane.Relay, token)).Connection;
        using var expiry = new CancellationTokenSource(HopTimeout * (hopsLeft - 1), mesh.Context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, token);
        try
        {
            var frames = new HandshakeFrames(connection, mesh.Context.Frames, either.Token);
            await frames.SendAsync(PeerFrameKind.Request, Encode(target, lane, hopsLeft - 1), []);
            await frames.ReceiveAsync();
            return connection;
        }
        catch (Exception failure) when (failure is PeerConnectionException or OperationCanceledException)
        {
            await connection.DisposeAsync();
            token.ThrowIfCancellationRequested();
            throw new PeerConnectionException(
                PeerConnectionError.Unreachable, $"broker {via.Peer} could not relay the connection", failure);
        }
    }

    /// <summary>Serves a connection of the relay lane. The caller disposes it afterwards.</summary>
    public async Task ServeAsync(IPeerConnection near, CancellationToken stopping)
    {
        using var expiry = new CancellationTokenSource(HopTimeout * PeerTopology.MaxHops, mesh.Context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, stopping);
        try
        {
            var frames = new HandshakeFrames(near, mesh.Context.Frames, either.Token);
            (BrokerId target, PeerLane lane, int hopsLeft) = Decode((await frames.ReceiveAsync()).Header);
            if (lane is not (PeerLane.Routing or PeerLane.Tunnel) || mesh.DirectLinkWith(target) is not { } link)
                return;

            await using IPeerConnection far = await OpenAsync(target, link.Address, lane, hopsLeft, either.Token);
            await frames.SendAsync(PeerFrameKind.Response, [], []);
            if (lane == PeerLane.Tunnel)
                await CopyBothWaysAsync(near.DetachStream(), far.DetachStream(), stopping);
            else
                await Waiting.FirstAsync(CopyFramesAsync(near, far), CopyFramesAsync(far, near));
        }
        catch (Exception failure) when (
            failure is OperationCanceledException or MessagePackSerializationException or EndOfStreamException)
        {
            // The caller sees its connection close, and opens another.
        }
    }

    private static byte[] Encode(BrokerId target, PeerLane lane, int hopsLeft)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        writer.Write(target.Value);
        writer.Write((int)lane);
        writer.Write(hopsLeft);
        writer.Flush();
        return bytes.WrittenSpan.ToArray();
    }

    private static (BrokerId Target, PeerLane Lane, int HopsLeft) Decode(byte[] bytes)
    {
        var reader = new MessagePackReader(bytes);
        return (new BrokerId(reader.ReadInt32()), (PeerLane)reader.ReadInt32(), reader.ReadInt32());
    }

    private static async Task CopyBothWaysAsync(Stream near, Stream far, CancellationToken stopping)
    {
        await using (near)
        await using (far)
            await Waiting.FirstAsync(CopyAsync(near, far, stopping), CopyAsync(far, near, stopping));
    }

    // Stream.CopyToAsync continues on the thread pool, where a simulation cannot order its steps.
    private static async Task CopyAsync(Stream from, Stream to, CancellationToken stopping)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(64 << 10);
        try
        {
            for (int length; (length = await from.ReadAsync(buffer, stopping)) > 0;)
                await to.WriteAsync(buffer.AsMemory(0, length), stopping);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    // One frame at a time, so that a slow receiver holds back the sender.
    private async Task CopyFramesAsync(IPeerConnection from, IPeerConnection to)
    {
        while (await from.ReceiveAsync(MaxFrameBytes, CancellationToken.None) is { } received)
        {
            PeerFrame frame = mesh.Context.Frames.Begin(received.Kind);
            try
            {
                frame.Write(received.Header.Span);
                if (!received.Payload.IsEmpty)
                    frame.AddPayload(received.Payload);
                await to.SendAsync([frame.Seal()], CancellationToken.None);
            }
            finally
            {
                mesh.Context.Frames.Return(frame);
                received.Release();
            }
        }
    }
}
