namespace Broker.Replication;

/// <summary>A copy of a received handshake frame.</summary>
internal readonly record struct HandshakeFrame(PeerFrameKind Kind, byte[] Header, byte[] Payload);

/// <summary>Sends and receives the frames of one handshake, within its timeout.</summary>
internal sealed class HandshakeFrames(IPeerConnection connection, PeerFramePool pool, CancellationToken token)
{
    public async Task SendAsync(PeerFrameKind kind, byte[] header, byte[] payload)
    {
        PeerFrame frame = pool.Begin(kind);
        try
        {
            header.CopyTo(frame.GetSpan(header.Length));
            frame.Advance(header.Length);
            if (payload.Length > 0)
                frame.AddPayload(payload);
            await connection.SendAsync([frame.Seal()], token);
        }
        finally
        {
            pool.Return(frame);
        }
    }

    /// <exception cref="PeerConnectionException">The connection ended, or the frame is too long.</exception>
    public async Task<HandshakeFrame> ReceiveAsync()
    {
        ReceivedFrame frame = await connection.ReceiveAsync(Handshake.MaxLength, token)
            ?? throw new PeerConnectionException(
                PeerConnectionError.Reset, $"{connection.Remote}: closed during the handshake");
        var copy = new HandshakeFrame(frame.Kind, frame.Header.ToArray(), frame.Payload.ToArray());
        frame.Release();
        return copy;
    }
}
