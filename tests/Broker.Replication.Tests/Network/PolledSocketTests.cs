using System.Net;
using System.Net.Sockets;
using Broker.Storage;
using Xunit;

namespace Broker.Replication.Tests.Network;

public sealed class PolledSocketTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly Socket _remote = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _local;

    public PolledSocketTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _remote.Connect(listener.LocalEndpoint);
        _local = listener.AcceptSocket();
        _local.SendBufferSize = 128 * 1024;
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(2000)]
    public async Task Partial_sends_and_receives_keep_every_byte_in_order(int segments)
    {
        using PolledSocket sender = new(_local), receiver = new(_remote);
        var random = new Random(segments);
        byte[] sent = new byte[8 << 20];
        random.NextBytes(sent);
        Task sending = sender.SendAsync([.. sent.Chunk(sent.Length / segments)]).AsTask();

        byte[] received = new byte[sent.Length];
        for (int at = 0; at < received.Length;)
        {
            int count = Math.Min(received.Length - at, random.Next(1, 200_000));
            at += await receiver.ReceiveAsync(received.AsMemory(at, count), Token).AsTask().WaitAsync(Limit, Token);
        }

        await sending;
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task The_end_of_the_stream_is_seen_when_it_arrives_with_data()
    {
        _remote.Send("abc"u8);
        _remote.Shutdown(SocketShutdown.Send);
        using var socket = new PolledSocket(_local);

        Assert.Equal(3, await ReceiveAsync(socket, Token));
        Assert.Equal(0, await ReceiveAsync(socket, Token));
        Assert.Equal(0, await ReceiveAsync(socket, Token));
    }

    [Fact]
    public async Task A_cancelled_receive_loses_nothing()
    {
        using var socket = new PolledSocket(_local);
        using var cancel = new CancellationTokenSource();
        Task<int> cancelled = ReceiveAsync(socket, cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        _remote.Send("abc"u8);
        Assert.Equal(3, await ReceiveAsync(socket, Token));
    }

    [Fact]
    public async Task Disposing_fails_waiting_operations_and_resets_the_connection()
    {
        using var socket = new PolledSocket(_local);
        Task[] waiting = [ReceiveAsync(socket, Token), socket.SendAsync([new byte[32 << 20]]).AsTask()];
        socket.Dispose();

        foreach (Task operation in waiting)
        {
            Exception? failure = await Record.ExceptionAsync(() => operation.WaitAsync(Limit, Token));
            Assert.True(failure is SocketException or ObjectDisposedException, failure?.ToString());
        }

        await using var stream = new NetworkStream(_remote);
        await Assert.ThrowsAsync<IOException>(() => stream.CopyToAsync(Stream.Null, Token));
    }

    [Fact]
    public async Task Other_sockets_are_served_while_a_continuation_blocks_its_thread()
    {
        using PolledSocket blocked = new(_local), other = new(_remote);
        using var served = new ManualResetEventSlim();
        Task<bool>? blocking = null;
        await Task.Run(() => { blocking = RunQueueContext.Start(BlockAsync); }, Token);

        await other.SendAsync([new byte[1]]);
        Assert.Equal(2, await ReceiveAsync(other, Token));
        served.Set();
        Assert.True(await blocking!);

        async Task<bool> BlockAsync()
        {
            await blocked.ReceiveAsync(new byte[1], Token);
            await blocked.SendAsync([new byte[2]]);
            return served.Wait(Limit, Token);
        }
    }

    [Fact]
    public async Task A_send_outside_a_turn_does_not_adopt_the_meter_of_another_connection()
    {
        using PolledSocket socket = new(_local);
        using LoopMeter other = new("other", new LoopUsage());
        TaskCompletionSource<LoopMeter?> charged = new(TaskCreationOptions.RunContinuationsAsynchronously);
        other.Claim();
        await socket.SendAsync([new byte[1]]);

        RunQueue.Post(state => _ = SendInTurnAsync(), null);

        Assert.Null(await charged.Task.WaitAsync(Limit, Token));

        async Task SendInTurnAsync()
        {
            await socket.SendAsync([new byte[1]]);
            charged.SetResult(LoopMeter.Current);
        }
    }

    public void Dispose()
    {
        _remote.Dispose();
        _local.Dispose();
    }

    private static Task<int> ReceiveAsync(PolledSocket socket, CancellationToken token) =>
        socket.ReceiveAsync(new byte[100], token).AsTask().WaitAsync(Limit, Token);
}
