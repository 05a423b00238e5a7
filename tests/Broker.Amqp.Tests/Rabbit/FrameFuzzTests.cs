using System.Collections.Concurrent;
using System.Text;
using Broker.Amqp.Connections;
using Broker.Amqp.Rabbit;
using Broker.Server.Extensions;
using Broker.Server.Network;
using Broker.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>
/// Feeds bytes to connections that have the budgets of the smallest heap. Whatever the input, a connection ends without
/// an internal error, and returns its memory.
/// </summary>
public sealed class FrameFuzzTests : IAsyncLifetime, IBrokerExtension, ILogger
{
    private const int Budget = 2 << 20;

    private static readonly Table Headers = new()
    {
        ["CC"] = new[] { "q" },
        ["x-death"] = new[] { new Table { ["count"] = 1L, ["queue"] = "q" } },
        ["flag"] = true,
    };

    private readonly ConcurrentQueue<Exception?> _bugs = [];
    private TestCluster _cluster = null!;
    private ExtensionHost _host = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Mutated_conversations_end_cleanly()
    {
        Assert.DoesNotContain(" - ", await RunAsync(Conversation()));
        foreach (int seed in Search.Seeds(Tier.FixedSeeds(3500), first: 0))
        {
            var random = new Random(seed);
            List<byte[]> frames = Conversation();
            for (int changes = random.Next(1, 4); changes > 0; changes--)
                Mutate(frames, random);
            await RunAsync(frames, seed);
        }
    }

    [Fact]
    public async Task Channels_unfinished_messages_and_nesting_are_limited()
    {
        short[] numbers = [.. Enumerable.Range(2, 2000).Select(number => (short)number)];
        byte[] nested = [.. Enumerable.Range(0, 20_000).Reverse().SelectMany(left => Encode("", (byte)'F', 6 * left))];

        Assert.Contains("RESOURCE_ERROR", await RunAsync([.. Opening(), .. numbers.Select(Open)]));
        Assert.Contains("CONTENT_TOO_LARGE", await RunAsync([.. Opening(), .. numbers[..50].Select(Unfinished)]));
        Assert.Contains(
            "SYNTAX_ERROR",
            await RunAsync([.. Opening(), Command(1, Method.QueueDeclare, Reserved, "q", (byte)4, nested)]));
        Assert.Contains("FRAME_ERROR", await RunAsync([Command(0, Method.ConnectionStartOk, nested)]));

        static byte[] Open(short channel) => Command(channel, Method.ChannelOpen, "");

        static byte[] Unfinished(short channel) =>
        [
            .. Open(channel), .. Command(channel, Method.BasicPublish, Reserved, "", "q", NoBits),
            .. ContentHeader(channel, Budget / 4),
        ];
    }

    [Fact]
    public async Task A_silent_client_gets_heartbeats_and_is_then_closed()
    {
        var time = new FakeTimeProvider();
        var client = new ScriptedClient(Opening(), new Random(0), staysConnected: true);
        var connection = new ConnectionHost(client, CreateServices(time));
        connection.Start();
        await AmqpCluster.UntilAsync(() => Task.FromResult(connection.Services.Counts.Channels == 1));

        await AmqpCluster.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(2));
            return Task.FromResult(connection.Completion.IsCompleted);
        });

        Assert.Contains(Encoding.Latin1.GetString(Frame(8, 0, [])), client.Received, StringComparison.Ordinal);
        Assert.Contains("CONNECTION_FORCED - The client missed its heartbeats.", client.Received);
    }

    [Fact]
    public async Task A_message_waits_for_memory()
    {
        string received = await RunAsync(
        [
            .. Opening(), Command(2, Method.ChannelOpen, ""), Command(2, Method.ConfirmSelect, NoBits),
            .. Large(1)[..2], .. Large(2), .. Large(1)[2..],
        ]);

        byte[] confirm = Command(2, Method.BasicAck, 1L, NoBits);
        Assert.Contains(Encoding.Latin1.GetString(confirm), received, StringComparison.Ordinal);

        static byte[][] Large(short channel) =>
        [
            Command(channel, Method.BasicPublish, Reserved, "", "q", NoBits), ContentHeader(channel, 1_400_000),
            .. Enumerable.Repeat(Frame(3, channel, new byte[100_000]), 14),
        ];
    }

    [Fact]
    public async Task Unconfirmed_messages_that_cross_the_close_of_a_shutdown_are_still_routed()
    {
        var client = new ScriptedClient([.. Opening(), .. Message(1)], new Random(0), staysConnected: true);
        var connection = new ConnectionHost(client, CreateServices(new FakeTimeProvider()));
        connection.Start();
        await AmqpCluster.UntilAsync(() => Task.FromResult(connection.Services.Counts.Accepted == 1));
        connection.Shutdown();
        await AmqpCluster.UntilAsync(() => Task.FromResult(client.Received.Contains("CONNECTION_FORCED")));

        client.EndWith([.. Message(1), Command(0, Method.ConnectionCloseOk)]);
        await connection.Completion.WaitAsync(AmqpCluster.Limit, Token);

        Assert.Equal(2, connection.Services.Counts.Accepted);
    }

    public async ValueTask InitializeAsync() => _cluster = await TestCluster.StartAsync(new TestClusterOptions
    {
        Brokers = 1,
        ConfigureEnvironment = (_, environment) => environment.WithExtension(ExtensionId.Amqp, _ => this),
    });

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    void IBrokerExtension.Start(ExtensionHost host) => _host = host;

    void IDisposable.Dispose() => _bugs.Clear();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _bugs.Enqueue(exception);

    private static byte[][] Opening() =>
    [
        Command(0, Method.ConnectionStartOk, Headers, "PLAIN", "\0guest\0guest"u8.ToArray(), "en_US"),
        Command(0, Method.ConnectionTuneOk, (short)2047, 131_072, (short)30),
        Command(0, Method.ConnectionOpen, "/", "", NoBits),
        Command(1, Method.ChannelOpen, ""),
    ];

    private static List<byte[]> Conversation() =>
    [
        .. Opening(),
        Command(1, Method.QueueDeclare, Reserved, "", (byte)4, new Table { ["x-max-length"] = 5 }),
        Command(1, Method.QueueBind, Reserved, "", "amq.topic", "a.#", NoBits, Headers),
        Command(1, Method.ConfirmSelect, NoBits),
        Command(1, Method.BasicQos, 0, (short)1, NoBits),
        Command(1, Method.BasicConsume, Reserved, "", "c", NoBits, new Table()),
        .. Message(1),
        Command(1, Method.BasicNack, 0L, (byte)3),
        Command(1, Method.BasicCancel, "c", NoBits),
        Command(2, Method.ChannelOpen, ""),
        Command(2, Method.ExchangeDeclare, Reserved, "amq.topic", "topic", (byte)2, new Table()),
        Command(2, Method.TxSelect),
        .. Message(2),
        Command(2, Method.TxCommit),
        Command(2, Method.ChannelClose, (short)200, "", 0),
        Frame(8, 0, []),
        Command(1, Method.QueuePurge, Reserved, "", NoBits),
        Command(0, Method.ConnectionUpdateSecret, "secret"u8.ToArray(), "refresh"),
        Command(0, Method.ConnectionClose, (short)200, "", 0),
    ];

    private static byte[][] Message(short channel) =>
    [
        Command(channel, Method.BasicPublish, Reserved, "amq.topic", "a.b", (byte)1),
        ContentHeader(channel, 3, Encode((short)0x7b50, "gzip", Headers, (byte)2, (byte)1, "r", "9000", 1L, "guest")),
        Frame(3, channel, [1, 2]),
        Frame(3, channel, [3]),
    ];

    private static void Mutate(List<byte[]> frames, Random random)
    {
        int index = random.Next(frames.Count);
        byte[] frame = frames[index];
        int at = random.Next(frame.Length);
        switch (random.Next(7))
        {
            case 0:
                frames.RemoveAt(index);
                break;
            case 1:
                frames.Insert(random.Next(frames.Count), [.. frame]);
                break;
            case 2:
                frames[index] = Frame(frame[0], frame[2], frame[7..Math.Max(7, at)]);
                break;
            case 3:
                frame.AsSpan(at, Math.Min(4, frame.Length - at)).Fill(0xff);
                break;
            case 4:
                frames[index] = Command(frame[2], random.GetItems(Enum.GetValues<Method>(), 1)[0], 0L, 0L);
                break;
            default:
                frame[at] ^= (byte)(1 << random.Next(8));
                break;
        }
    }

    private AmqpServices CreateServices(TimeProvider time) => new(_host.Router, _host.Consumers, time, this)
    {
        Topology = _host.Topology,
        Flow = _host.Flow with { LargeMessages = new(Budget) },
        MaxMessageBytes = Budget,
        MaxBodyBytes = Budget,
        IdleTimeout = AmqpCluster.Limit,
        StallTimeout = TimeSpan.FromDays(1),
        Transit = new(Budget),
        State = new(Budget),
    };

    private async Task<string> RunAsync(List<byte[]> frames, int seed = 0)
    {
        var client = new ScriptedClient(frames, new Random(seed), staysConnected: false);
        AmqpServices services = CreateServices(TimeProvider.System);
        var connection = new ConnectionHost(client, services);
        connection.Start();
        Exception? stall = await Record.ExceptionAsync(() => connection.Completion.WaitAsync(AmqpCluster.Limit, Token));

        Assert.True(_bugs.IsEmpty && stall is null, $"seed {seed}: {_bugs.FirstOrDefault() ?? stall}");
        Assert.Equal((seed, 0, 0, 0), (seed, services.State.Used, services.Transit.Used, services.Counts.Channels));
        Assert.Equal((seed, 0), (seed, services.Flow.LargeMessages.Used));
        return client.Received;
    }

    /// <summary>Sends its frames in pieces of random size.</summary>
    private sealed class ScriptedClient(IEnumerable<byte[]> frames, Random random, bool staysConnected)
        : IClientTransport
    {
        private readonly TaskCompletionSource<byte[]> _last = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private ReadOnlyMemory<byte> _input = Header.Concat(frames.SelectMany(frame => frame)).ToArray();

        public string Received { get; private set; } = "";

        public string RemoteAddress => "192.0.2.1";

        public async ValueTask<int> ReceiveAsync(Memory<byte> into)
        {
            if (_input.IsEmpty && staysConnected)
                (_input, staysConnected) = (await _last.Task, false);
            int count = Math.Min(Math.Min(into.Length, _input.Length), random.Next(1, 200 + (_input.Length / 50)));
            _input[..count].CopyTo(into);
            _input = _input[count..];
            return count;
        }

        public ValueTask SendAsync(List<ArraySegment<byte>> segments)
        {
            Received += Encoding.Latin1.GetString(segments[0]);
            return default;
        }

        public void AcknowledgeNow()
        {
        }

        public void BeginLast()
        {
        }

        public void EndWith(byte[][] last) => _last.TrySetResult([.. last.SelectMany(frame => frame)]);

        public void Abort() => EndWith([]);

        public void Dispose() => Abort();
    }
}
