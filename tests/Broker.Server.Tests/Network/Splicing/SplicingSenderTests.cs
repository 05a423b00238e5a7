using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Broker.Server.Network;
using Broker.Server.Network.Splicing;
using Broker.Server.Tests.Node;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Network.Splicing;

[Trait("Tier", "Default")]
public sealed class SplicingSenderTests : IDisposable
{
    private readonly PagePool _pool = new(PageSlab.Bytes);
    private readonly List<IDisposable> _sockets = [];

    public SplicingSenderTests() => Assert.SkipWhen(HostPlatform.UsesPortableIo, "needs Linux");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    [Fact]
    public async Task Spliced_and_copied_segments_arrive_in_order()
    {
        (SocketTransport transport, NetworkStream client) = await ConnectAsync();
        var random = new Random(1);
        (SharedBuffer buffer, ArraySegment<byte> pages) = Rent(0);
        random.NextBytes(pages);

        // Some runs have more segments or bytes than the pipe takes, and some are too small to splice.
        List<ArraySegment<byte>> segments = [];
        (int Count, int Size)[] runs = [(1, 3 << 20), (100, 9_001), (5, 100), (3, 300_007), (1, 70_000)];
        foreach ((int count, int size) in runs)
        {
            segments.Add(new byte[] { 1, 2, 3 });
            for (int i = 0; i < count; i++)
                segments.Add(pages.Slice(random.Next(pages.Count - size), size));
        }

        Assert.True(SplicingSender.CanSplice(segments));
        byte[] expected = [.. segments.SelectMany(segment => segment)];
        Task<byte[]> received = ReceiveAsync(client, expected.Length);
        await transport.SendAsync(segments);
        Assert.True((await received).AsSpan().SequenceEqual(expected));
        buffer.Release();

        // The next request acknowledges everything, which returns the pages to the pool.
        await client.WriteAsync(new byte[1], Token);
        await transport.ReceiveAsync(new byte[1]);
        Rent(0).Buffer.Release();
    }

    [Fact]
    public async Task Reusing_a_buffer_does_not_change_what_a_client_has_yet_to_read()
    {
        const int Length = 64 << 10;
        (SocketTransport transport, NetworkStream client) = await ConnectAsync();
        (SharedBuffer buffer, ArraySegment<byte> pages) = Rent(1);
        await transport.SendAsync([pages[..Length]]);
        buffer.Release();

        // Whatever the client has read, closing the connection releases the buffer.
        await NodeCluster.UntilAsync(() => client.Socket.Available == Length, "the bytes have arrived");
        transport.Dispose();
        (SharedBuffer reused, ArraySegment<byte> samePages) = Rent(2);

        Assert.True(pages == samePages);
        Assert.Equal(Length, (await ReceiveAsync(client, Length)).AsSpan().Count((byte)1));
        reused.Release();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_broken_connection_frees_its_pages_and_leaves_no_bytes_for_the_next(bool isAborted)
    {
        (SocketTransport transport, NetworkStream client) = await ConnectAsync();
        (SharedBuffer buffer, ArraySegment<byte> pages) = Rent(1);
        Task sending = SendForeverAsync();
        await ReceiveAsync(client, 1);
        if (isAborted)
            transport.Abort();
        else
            client.Socket.Close(timeout: 0);

        await Assert.ThrowsAsync<ClientLostException>(() => sending);
        transport.Dispose();
        buffer.Release();

        (transport, client) = await ConnectAsync();
        (buffer, pages) = Rent(2);
        Task<byte[]> received = ReceiveAsync(client, 1 << 20);
        await transport.SendAsync([pages[..(1 << 20)]]);
        Assert.Equal(1 << 20, (await received).AsSpan().Count((byte)2));
        buffer.Release();

        async Task SendForeverAsync()
        {
            while (true)
                await transport.SendAsync([pages[..(256 << 10)]]);
        }
    }

    private static async Task<byte[]> ReceiveAsync(NetworkStream client, int length)
    {
        byte[] bytes = new byte[length];
        await client.ReadExactlyAsync(bytes, Token);
        return bytes;
    }

    /// <summary>Rents the whole pool.</summary>
    private (SharedBuffer Buffer, ArraySegment<byte> Pages) Rent(byte contents)
    {
        SharedBuffer buffer = Assert.IsType<SharedBuffer>(_pool.TryRent(PageSlab.Bytes));
        buffer.Span.Fill(contents);
        Assert.True(MemoryMarshal.TryGetArray<byte>(buffer.Memory, out ArraySegment<byte> pages));
        return (buffer, pages);
    }

    private async Task<(SocketTransport Transport, NetworkStream Client)> ConnectAsync()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            ReceiveBufferSize = 200_000,
        };
        await socket.ConnectAsync(listener.LocalEndPoint!, Token);
        var client = new NetworkStream(socket, ownsSocket: true);
        var transport = new SocketTransport(await listener.AcceptAsync(Token));
        _sockets.AddRange([client, transport]);
        return (transport, client);
    }
}
