using System.Net;
using System.Net.Sockets;
using Broker.Storage;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Network;

/// <summary>The clock stands still unless a test advances it, so only the kernel ends a wait.</summary>
public sealed class ReceiveWatermarkTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly FakeTimeProvider _time = new();
    private readonly Socket _remote = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _local;
    private readonly PolledSocket _socket;
    private readonly byte[] _buffer = new byte[1 << 20];

    public ReceiveWatermarkTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _remote.NoDelay = true;
        _remote.Connect(listener.LocalEndpoint);
        _local = listener.AcceptSocket();
        _socket = new PolledSocket(_local, new SlowSenders(_time));
    }

    /// <summary>Portable I/O sets no watermark.</summary>
    private static bool IsPolled => !HostPlatform.UsesPortableIo;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_frame_that_arrives_in_small_parts_takes_few_receives()
    {
        const int Part = 16 << 10;
        Task<int> receives = ReceiveFrameAsync(_buffer.Length);
        await Eventually.BecomesTrue(() => !IsPolled || Watermark == ReceiveWatermark.Max);
        for (int sent = 0; sent < _buffer.Length; sent += Part)
        {
            await _remote.SendAsync(new byte[Part], Token);
            await Task.Delay(1, Token);
        }

        // The kernel wakes the receiver early while the window is still small.
        Assert.InRange(await receives, 1, IsPolled ? 16 : _buffer.Length);
    }

    [Theory]
    [InlineData(ReceiveWatermark.Min - 1)]
    [InlineData(ReceiveWatermark.Min)]
    [InlineData(ReceiveWatermark.Max)]
    [InlineData(ReceiveWatermark.Max + ReceiveWatermark.Min)]
    [InlineData(1 << 20)]
    public async Task A_split_frame_and_the_small_one_after_it_arrive(int length)
    {
        int[] edges = [0, ReceiveWatermark.Min, ReceiveWatermark.Max, length - ReceiveWatermark.Min, length];
        foreach (int split in edges.SelectMany(edge => new[] { edge - 1, edge, edge + 1 }))
        {
            if (split <= 0 || split >= length)
                continue;

            Task<int> large = ReceiveFrameAsync(length);
            await _remote.SendAsync(new byte[split], Token);
            await Task.Delay(1, Token);
            await _remote.SendAsync(new byte[length - split], Token);
            await large;

            // In turn, the small frame arrives before and after the watermark is lowered.
            Task<int>? small = split % 2 == 0 ? ReceiveFrameAsync(1) : null;
            await _remote.SendAsync(new byte[1], Token);
            Assert.Equal(1, await (small ?? ReceiveFrameAsync(1)));
        }
    }

    [Fact]
    public async Task A_slow_senders_bytes_are_no_backlog_and_are_read_after_the_interval()
    {
        for (int round = 0; round < 2; round++)
        {
            Task<int> receiving = await ReceiveAfterSendingAsync(10);
            Assert.False(IsPolled && _socket.HasUnreadData);
            Assert.False(IsPolled && receiving.IsCompleted);

            _time.Advance(SlowSenders.Interval);
            Assert.Equal(10, await receiving);
        }
    }

    [Fact]
    public async Task The_end_of_the_stream_ends_the_wait()
    {
        Task<int> receiving = await ReceiveAfterSendingAsync(10);
        _remote.Shutdown(SocketShutdown.Send);

        Assert.Equal(10, await receiving);
        Assert.Equal(0, await ReceiveAsync(_buffer));
    }

    public void Dispose()
    {
        _socket.Dispose();
        _remote.Dispose();
    }

    private int Watermark
    {
        get
        {
            Span<byte> value = stackalloc byte[4];
            _local.GetRawSocketOption(1, 18, value);
            return BitConverter.ToInt32(value);
        }
    }

    private async Task<Task<int>> ReceiveAfterSendingAsync(int bytes)
    {
        Task<int> receiving = ReceiveAsync(_buffer);
        await Eventually.BecomesTrue(() => !IsPolled || Watermark == ReceiveWatermark.Max);
        await _remote.SendAsync(new byte[bytes], Token);
        await Eventually.BecomesTrue(() => !IsPolled || _local.Available == bytes);
        return receiving;
    }

    /// <summary>Returns the number of receives.</summary>
    private async Task<int> ReceiveFrameAsync(int length)
    {
        int receives = 0;
        for (int at = 0; at < length; receives++)
            at += await ReceiveAsync(_buffer.AsMemory(at..length));
        return receives;
    }

    private Task<int> ReceiveAsync(Memory<byte> rest)
    {
        _socket.Expect(rest.Length);
        return _socket.ReceiveAsync(rest, Token).AsTask().WaitAsync(Limit, Token);
    }
}
