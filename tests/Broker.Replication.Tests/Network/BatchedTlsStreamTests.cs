using System.Net;
using System.Net.Sockets;
using Broker.Storage;
using Xunit;

namespace Broker.Replication.Tests.Network;

public sealed class BatchedTlsStreamTests : IAsyncLifetime
{
    private const int Mebibyte = 1 << 20;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private Tap _out = null!;
    private Tap _in = null!;
    private BatchedTlsStream _sender = null!;
    private BatchedTlsStream _receiver = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var dialled = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            SendBufferSize = 128 * 1024,
        };
        await dialled.ConnectAsync(listener.LocalEndpoint, Token);
        (_out, _in) = (new Tap(dialled), new Tap(await listener.AcceptSocketAsync(Token)));
        Task<BatchedTlsStream> accepting =
            BatchedTlsStream.OpenAsync(_in, _in.HasUnreadData, raw => TestTls.AcceptAsync(raw, Token));
        _sender = await BatchedTlsStream.OpenAsync(_out, _out.HasUnreadData, raw => TestTls.ConnectAsync(raw, Token));
        _receiver = await accepting;
    }

    public async ValueTask DisposeAsync()
    {
        await _sender.DisposeAsync();
        await _receiver.DisposeAsync();
    }

    [Theory]
    [InlineData(40)]
    [InlineData(20_000)]
    [InlineData(700_000)]
    public async Task Slices_and_reads_of_any_size_keep_every_byte_in_order(int maxSlice)
    {
        var random = new Random(maxSlice);
        byte[] sent = RandomBytes(3 * Mebibyte);
        for (int at = 0; at < sent.Length;)
        {
            int count = Math.Min(sent.Length - at, random.Next(maxSlice));
            _sender.Add(sent.AsMemory(at, count));
            at += count;
        }

        Task sending = _sender.SendAsync(Token).AsTask();
        byte[] received = new byte[sent.Length];
        for (int at = 0; at < received.Length;)
        {
            int count = Math.Min(received.Length - at, 1 + random.Next(1 << random.Next(20)));
            await ReceiveAsync(received.AsMemory(at, count));
            at += count;
        }

        await sending;
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task A_mebibyte_of_small_slices_takes_few_full_records_and_few_calls()
    {
        byte[] sent = RandomBytes(Mebibyte);
        MemoryStream wire = await RecordAsync(sent.Chunk(1000));
        byte[] received = new byte[sent.Length];
        await ReceiveAsync(received);

        Assert.Equal(sent, received);
        Assert.InRange(wire.Length - Mebibyte, 1, 64 * 30);
        Assert.Equal(4, _out.Calls);
        Assert.InRange(_in.Calls, 4, 8);
    }

    [Theory]
    [InlineData(8)]
    [InlineData(100_000)]
    public async Task A_reader_that_pauses_has_read_at_most_one_buffer_of_the_runtime_ahead(int wanted)
    {
        MemoryStream wire = await RecordAsync([RandomBytes(Mebibyte)]);
        await ReceiveAsync(new byte[wanted]);

        Assert.InRange(wire.Position, wanted, wanted + (48 << 10));
    }

    [Fact]
    public async Task A_large_read_takes_no_large_buffer_until_data_has_arrived()
    {
        await _sender.WriteAsync(new byte[10], Token);
        await ReceiveAsync(new byte[10]);
        _in.Redirect(new MemoryStream());

        Assert.Equal(0, await _receiver.ReadAsync(new byte[Mebibyte], Token));
        Assert.InRange(_in.LargestRead, 1, 32 << 10);
    }

    // A read that returns one byte makes the receiver wait at every possible position of the frame.
    [Theory]
    [InlineData(16 << 10, 1)]
    [InlineData(16 << 10, 30_000)]
    [InlineData(5000, 1)]
    [InlineData(3, 50)]
    [InlineData(3, 30_000)]
    public async Task However_a_frame_is_split_no_read_expects_more_than_its_rest(int recordBytes, int maxPerRead)
    {
        byte[] sent = RandomBytes(70_000);
        var wire = new MemoryStream();
        _out.Redirect(wire);
        _in.Redirect(wire);
        foreach (byte[] record in sent.Chunk(recordBytes))
            await _sender.WriteAsync(record, Token);
        wire.Position = 0;
        var random = new Random(recordBytes);
        _in.NextReadLimit = () => 1 + random.Next(maxPerRead);

        byte[] received = new byte[sent.Length];
        await ReceiveAsync(received.AsMemory(0, 4));
        for (int at = 4; at < received.Length;)
        {
            _receiver.Expect(received.Length - at);
            at += await _receiver.ReadAsync(received.AsMemory(at), Token);
        }

        Assert.Equal(sent, received);
        Assert.Equal(0, _in.LargestExcess);
        Assert.True(_in.LargestExpected >= ReceiveWatermark.Min);
    }

    [Fact]
    public async Task An_expectation_ends_with_its_read()
    {
        MemoryStream wire = await RecordAsync([RandomBytes(100_000)]);
        _receiver.Expect(100_000);
        int first = await _receiver.ReadAsync(new byte[10], Token);
        await ReceiveAsync(new byte[100_000 - first]);

        Assert.Equal(0, await _receiver.ReadAsync(new byte[Mebibyte], Token));
        Assert.Equal((wire.Length, 0L), (wire.Position, _in.LargestExcess));
    }

    [Fact]
    public async Task A_changed_byte_fails_the_read()
    {
        MemoryStream wire = await RecordAsync([RandomBytes(Mebibyte)]);
        wire.GetBuffer()[Mebibyte / 2] ^= 1;

        await Assert.ThrowsAnyAsync<IOException>(() => ReceiveAsync(new byte[Mebibyte]));
    }

    [Fact]
    public async Task A_peer_that_does_not_read_holds_up_encryption_until_the_write_is_cancelled()
    {
        using var cancel = new CancellationTokenSource();
        Task writing = _sender.WriteAsync(new byte[64 * Mebibyte], cancel.Token).AsTask();
        await Eventually.BecomesTrue(_in.HasUnreadData);
        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing.WaitAsync(Limit, Token));
        Assert.InRange(_out.LargestWrite, 256 << 10, 257 << 10);
    }

    [Fact]
    public async Task A_cancelled_read_loses_nothing()
    {
        using var cancel = new CancellationTokenSource();
        Task<int> reading = _receiver.ReadAsync(new byte[3], cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading.WaitAsync(Limit, Token));

        await _sender.WriteAsync("abc"u8.ToArray(), Token);
        byte[] received = new byte[3];
        await ReceiveAsync(received);
        Assert.Equal("abc"u8.ToArray(), received);
    }

    // A turn that the machine interrupts moves to the thread pool, so not every read resumes on an I/O thread.
    [Fact]
    public async Task Reads_resume_on_an_io_thread_unless_io_is_portable()
    {
        using var limit = new CancellationTokenSource(Limit);
        bool isOnIoThread;
        do
        {
            Task<bool>? reading = null;
            await Task.Run(() => { reading = RunQueueContext.Start(ReadAsync); }, limit.Token);
            await _sender.WriteAsync(new byte[1], limit.Token);
            isOnIoThread = await reading!;
        }
        while (!isOnIoThread && !HostPlatform.UsesPortableIo);

        Assert.Equal(!HostPlatform.UsesPortableIo, isOnIoThread);

        async Task<bool> ReadAsync()
        {
            await _receiver.ReadExactlyAsync(new byte[1], limit.Token);
            return Thread.CurrentThread.Name?.StartsWith("io-", StringComparison.Ordinal) == true;
        }
    }

    private static byte[] RandomBytes(int length)
    {
        byte[] bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    private Task ReceiveAsync(Memory<byte> into) =>
        _receiver.ReadExactlyAsync(into, Token).AsTask().WaitAsync(Limit, Token);

    /// <summary>Sends the slices to memory, where the receiver finds all of them at once.</summary>
    private async Task<MemoryStream> RecordAsync(IEnumerable<byte[]> slices)
    {
        var wire = new MemoryStream();
        _out.Redirect(wire);
        _in.Redirect(wire);
        foreach (byte[] slice in slices)
            _sender.Add(slice);
        await _sender.SendAsync(Token);
        wire.Position = 0;
        return wire;
    }

    /// <summary>A socket, or the memory that replaces it, and what was asked of it.</summary>
    private sealed class Tap : DuplexStream
    {
        private readonly PolledSocket _socket;
        private Stream _target;

        public Tap(Socket socket)
        {
            _socket = new PolledSocket(socket);
            _target = new PolledStream(_socket);
        }

        /// <summary>Writes, and reads that are not empty.</summary>
        public int Calls { get; private set; }

        public int LargestRead { get; private set; }

        public int LargestWrite { get; private set; }

        public int LargestExpected { get; private set; }

        /// <summary>By how much a read expected more than the memory still had.</summary>
        public long LargestExcess { get; private set; }

        public Func<int> NextReadLimit { get; set; } = () => int.MaxValue;

        public override void Expect(int bytes)
        {
            LargestExpected = Math.Max(LargestExpected, bytes);
            if (_target is MemoryStream memory)
                LargestExcess = Math.Max(LargestExcess, bytes - (memory.Length - memory.Position));
        }

        public bool HasUnreadData() =>
            _target is MemoryStream memory ? memory.Position < memory.Length : _socket.HasUnreadData;

        public void Redirect(MemoryStream memory) => (_target, Calls, LargestRead) = (memory, 0, 0);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default)
        {
            Calls += buffer.IsEmpty ? 0 : 1;
            LargestRead = Math.Max(LargestRead, buffer.Length);
            return _target.ReadAsync(buffer[..Math.Min(buffer.Length, NextReadLimit())], token);
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
        {
            Calls++;
            LargestWrite = Math.Max(LargestWrite, buffer.Length);
            return _target.WriteAsync(buffer, token);
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                _socket.Dispose();
            base.Dispose(disposing);
        }
    }
}
