using System.Buffers;
using Broker.Model;
using Broker.Storage;
using Xunit;

namespace Broker.Replication.Tests.Network;

public sealed class TcpPeerConnectionTests
{
    private const int Limit = 32 << 20;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Data_is_unread_from_its_arrival_until_it_is_received()
    {
        (IPeerConnection sender, IPeerConnection receiver) = await ConnectAsync();
        await using (sender)
        await using (receiver)
        {
            Assert.False(receiver.HasUnreadData);
            await sender.SendAsync([new PeerFrame().Begin(PeerFrameKind.Beat).Seal()], Token);
            await Eventually.BecomesTrue(() => receiver.HasUnreadData);
            (await receiver.ReceiveAsync(Limit, Token))!.Value.Release();
            Assert.False(receiver.HasUnreadData);
        }

        Assert.False(receiver.HasUnreadData);
    }

    [Fact]
    public async Task Detaching_a_closed_connection_fails_like_any_other_use_of_it()
    {
        (IPeerConnection sender, IPeerConnection receiver) = await ConnectAsync();
        await using (sender)
        {
            await receiver.DisposeAsync();

            Assert.Equal(
                PeerConnectionError.Reset, Assert.Throws<PeerConnectionException>(receiver.DetachStream).Error);
        }
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public async Task Frames_of_all_sizes_arrive_whole_and_in_order(int seed, bool usesTls)
    {
        (IPeerConnection sender, IPeerConnection receiver) = await ConnectAsync();
        if (usesTls)
        {
            sender = new StreamPeerConnection(sender, TestTls.ConnectAsync);
            receiver = new StreamPeerConnection(receiver, TestTls.AcceptAsync);

            // Like a broker, the dialer reads a first frame. Closing with unread handshake messages would be a reset.
            Task welcome = receiver.SendAsync([new PeerFrame().Begin(PeerFrameKind.Welcome).Seal()], Token).AsTask();
            (await sender.ReceiveAsync(Limit, Token))!.Value.Release();
            await welcome;
        }

        var random = new Random(seed);
        var sent = Enumerable.Range(0, 200).Select(_ => RandomFrame(random)).ToList();
        Task sending = Task.Run(
            async () =>
            {
                foreach (PeerFrame[] batch in sent.Chunk(7))
                    await sender.SendAsync(batch, Token);
            },
            Token);

        foreach (PeerFrame frame in sent)
        {
            ReceivedFrame received = (await receiver.ReceiveAsync(Limit, Token))!.Value;
            Assert.Equal(frame.Kind, received.Kind);
            Assert.True(received.Header.Span.SequenceEqual(frame.Head.Span[PeerFrame.PrefixSize..]));
            Assert.True(received.Payload.Span.SequenceEqual(Join(frame.Payload)));
            received.Release();
        }

        await sending;
        await sender.DisposeAsync();
        Assert.Null(await receiver.ReceiveAsync(Limit, Token));
        await receiver.DisposeAsync();
    }

    [Fact]
    public async Task A_polled_stream_that_closes_while_it_reads_delivers_its_last_write()
    {
        (IPeerConnection dialled, IPeerConnection accepted) = await ConnectAsync();
        await using Stream closing = dialled.DetachPolledStream(), other = accepted.DetachPolledStream();
        Task reading = closing.ReadExactlyAsync(new byte[1], Token).AsTask();
        await closing.WriteAsync("last"u8.ToArray(), Token);
        await closing.DisposeAsync();

        var received = new MemoryStream();
        await other.CopyToAsync(received, Token);
        Assert.Equal("last"u8.ToArray(), received.ToArray());
        await Assert.ThrowsAnyAsync<IOException>(() => reading);
    }

    [Fact]
    public async Task A_frame_beyond_the_limit_is_refused()
    {
        (IPeerConnection sender, IPeerConnection receiver) = await ConnectAsync();
        PeerFrame frame = new PeerFrame().Begin(PeerFrameKind.Entries);
        frame.AddPayload(new byte[1000]);
        await sender.SendAsync([frame.Seal()], Token);

        PeerConnectionException failure = await Assert.ThrowsAsync<PeerConnectionException>(
            async () => await receiver.ReceiveAsync(999, Token));

        Assert.Equal(PeerConnectionError.Protocol, failure.Error);
        await sender.DisposeAsync();
        await receiver.DisposeAsync();
    }

    [Fact]
    public async Task Nobody_listening_is_told_from_no_answer()
    {
        await using IPeerListener listener = new TcpPeerNetwork().Listen(new HostAndPort("127.0.0.1", 0));
        await listener.DisposeAsync();

        PeerConnectionException failure = await Assert.ThrowsAsync<PeerConnectionException>(
            async () => await new TcpPeerNetwork().ConnectAsync(listener.Address, Token));

        Assert.Equal(PeerConnectionError.Refused, failure.Error);
    }

    private static async Task<(IPeerConnection Dialled, IPeerConnection Accepted)> ConnectAsync()
    {
        var network = new TcpPeerNetwork();
        await using IPeerListener listener = network.Listen(new HostAndPort("127.0.0.1", 0));
        IPeerConnection dialled = await network.ConnectAsync(listener.Address, Token);
        return (dialled, (await listener.AcceptAsync(Token))!);
    }

    private static PeerFrame RandomFrame(Random random)
    {
        PeerFrame frame = new PeerFrame().Begin((PeerFrameKind)random.Next(1, 10));
        frame.Write(Bytes(random.Next(300)));
        for (int i = random.Next(4); i > 0; i--)
        {
            byte[] slice = Bytes(random.Next(3) == 0 ? random.Next(1 << 20) : random.Next(1 << 10));
            SharedBuffer buffer = SharedBuffer.Rent(slice.Length);
            slice.CopyTo(buffer.Span);
            frame.AddPayload(buffer.Memory);
            frame.Hold(buffer);
            buffer.Release();
        }

        return frame.Seal();

        byte[] Bytes(int length)
        {
            byte[] bytes = new byte[length];
            random.NextBytes(bytes);
            return bytes;
        }
    }

    private static byte[] Join(IReadOnlyList<ReadOnlyMemory<byte>> slices) =>
        [.. slices.SelectMany(slice => slice.ToArray())];
}
