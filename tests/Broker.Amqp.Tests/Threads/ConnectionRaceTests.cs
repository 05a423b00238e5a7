using Broker.Amqp.Connections;
using Broker.Amqp.Wire;
using Broker.Interleaving;
using Broker.Server.Network;
using Broker.Server.Queues.Messaging;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;
using Microsoft.Extensions.Logging;

namespace Broker.Amqp.Tests.Threads;

public sealed class ConnectionRaceTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Posted_work_runs_once_and_in_order() => Interleavings.Explore(seeds: 100, scenario: async run =>
    {
        Serial serial = new();
        List<int> ran = [];

        await run.Together(() => Post(0), () => Post(10));
        run.WaitUntilIdle();

        Assert.Equal(Enumerable.Range(0, 20), ran.OrderBy(item => item >= 10));

        void Post(int first) => Enumerable.Range(first, 10).ToList().ForEach(item => serial.Post(() => ran.Add(item)));
    });

    [Fact]
    public void Shutdown_races_with_timers_and_an_abort() => Interleavings.Explore(seeds: 100, scenario: async run =>
    {
        FailingLogger log = new(LogLevel.Error);
        ConnectionHost connection = Connect(run, log);
        connection.Start();
        if (run.Random.Next(2) == 0)
            run.WaitUntil(() => connection.Services.Counts.Links > 0);

        await run.Together(connection.Shutdown, connection.Abort, Advance, Advance);
        await AssertEndsAsync(run, connection);

        Assert.Equal(0, log.Calls);

        void Advance() => run.Time.Advance(2 * Second);
    });

    [Fact]
    public void A_failing_timer_ends_only_its_connection() => Interleavings.Explore(seeds: 5, scenario: async run =>
    {
        FailingLogger log = new(LogLevel.Warning);
        ConnectionHost connection = Connect(run, log);

        connection.Start();
        await AssertEndsAsync(run, connection);

        Assert.Equal(2, log.Calls);
    });

    [Fact]
    public void One_consumer_finds_a_subscription_unused() => Interleavings.Explore(seeds: 100, scenario: async run =>
    {
        var brokers = new ConsumerRegistry[2];
        (brokers[0], brokers[1]) = (Create(peer: 1), Create(peer: 0));
        int unused = 0;

        await Task.WhenAll(Join(brokers[0]), Join(brokers[0]), Join(brokers[1]));

        Assert.Equal(1, unused);

        ConsumerRegistry Create(int peer) => new(
            new(1), new OtherRegistries(group => [brokers[peer].Describe(group)]), null!, run.Time, new(run.Random));

        Task Join(ConsumerRegistry claims) => run.Start(() => claims.ChangeAsync("g", async others =>
        {
            await Task.Yield();
            Interlocked.Add(ref unused, others is null ? 1 : 0);
            claims.Attach("g", 1);
        }));
    });

    [Fact]
    public void A_stall_is_released_exactly_if_that_is_reported() => Interleavings.Explore(async run =>
    {
        var stalls = new StalledConsumers(run.Time, _ => TimeSpan.Zero);
        StalledConsumers.Stall? stall = null;
        StallReport? report = null;

        await run.Together(
            () => stall = stalls.Begin("g", default),
            () => stalls.End(stalls.Begin("other", default)),
            () => report = stalls.Query(new("g", 0, Releases: true)));

        Assert.Equal(report!.Consumers == 1, stalls.Check(stall!, 1, new(null!, "g")) is not null);
    });

    [Fact]
    public void A_transaction_id_outlives_the_pooled_input_buffer()
    {
        WireBuffer frame = new();
        Frames.Write(frame, 0, new Transfer { Handle = 0, State = new TransactionalState { TxnId = new([1, 2]) } });
        var transfer = (Transfer)Frames.Read(frame.Written).Command!;

        frame.Written.AsSpan().Clear();

        Assert.Equal([1, 2], ((TransactionalState)transfer.State).TxnId.ToArray());
    }

    private static ConnectionHost Connect(Run run, ILogger log)
    {
        WireBuffer input = new();
        input.Raw(Frames.AmqpHeader);
        Frames.Write(input, 0, new Open { ContainerId = "app", IdleTimeOut = 4000 });
        Frames.Write(input, 0, new Begin { NextOutgoingId = 0, IncomingWindow = 10, OutgoingWindow = 10 });
        Frames.Write(input, 0, new Attach { LinkName = "l", Handle = 0, Role = false, Target = new Target() });
        return new(new SilentClient(input.Written), new(new MemoryRouter(run.Time), null!, run.Time, log)
        {
            MaxMessageBytes = 1000,
            IdleTimeout = 3 * Second,
            StallTimeout = 3 * Second,
            Transit = new(1 << 20),
            State = new(1 << 20),
        });
    }

    private static async Task AssertEndsAsync(Run run, ConnectionHost connection)
    {
        await connection.Completion;
        run.WaitUntilIdle();
        AmqpServices services = connection.Services;
        Assert.Equal((0, 0), (services.State.Used, services.Transit.Used));
        Assert.Equal((0, 0), (services.Counts.Connections, services.Counts.Links));
    }

    /// <summary>Sends its input, and then nothing.</summary>
    private sealed class SilentClient(ReadOnlyMemory<byte> input) : IClientTransport
    {
        private readonly TaskCompletionSource<int> _aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _hasSent;

        public string RemoteAddress => "192.0.2.1";

        public ValueTask<int> ReceiveAsync(Memory<byte> into)
        {
            if (Interlocked.Exchange(ref _hasSent, true))
                return new(_aborted.Task);
            input.CopyTo(into);
            return new(input.Length);
        }

        public async ValueTask SendAsync(List<ArraySegment<byte>> segments)
        {
            await Task.Yield();
            if (_aborted.Task.IsCompleted)
                throw new ClientLostException("aborted");
        }

        public void AcknowledgeNow() => throw new NotSupportedException();

        public void BeginLast()
        {
        }

        public void Abort() => _aborted.TrySetResult(0);

        public void Dispose() => Abort();
    }

    private sealed class FailingLogger(LogLevel from) : ILogger
    {
        public int Calls { get; private set; }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= from;

        public void Log<TState>(
            LogLevel logLevel, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format)
        {
            Calls++;
            throw new IOException("The log is full.", error);
        }
    }
}
