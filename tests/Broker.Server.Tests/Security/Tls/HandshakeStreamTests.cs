using System.IO.Pipelines;
using System.Threading.Tasks.Sources;
using Broker.Replication;
using Broker.Server.Security.Tls;
using Xunit;

namespace Broker.Server.Tests.Security.Tls;

public sealed class HandshakeStreamTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly Turns _turns = new(1);
    private readonly Pipe _client = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_step_runs_on_the_thread_pool_outside_the_run_queues()
    {
        HandshakeStream stream = Open();
        List<bool> steps = [];
        Task handshake = RunQueueContext.Start(() => stream.RunAsync(
            async () =>
            {
                Record();
                await stream.ReadExactlyAsync(new byte[1], Token);
                Record();
            },
            Token));
        await _client.Writer.WriteAsync(new byte[1], Token);
        await handshake.WaitAsync(Limit, Token);

        Assert.Equal([true, true], steps);

        void Record() => steps.Add(Thread.CurrentThread.IsThreadPoolThread && SynchronizationContext.Current is null);
    }

    [Fact]
    public async Task A_silent_client_holds_no_turn()
    {
        HandshakeStream silent = Open();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task waiting = silent.RunAsync(
            async () =>
            {
                begun.SetResult();
                await silent.ReadExactlyAsync(new byte[1], Token);
            },
            Token);
        await begun.Task.WaitAsync(Limit, Token);

        await Open().RunAsync(() => Task.CompletedTask, Token).WaitAsync(Limit, Token);
        await _client.Writer.CompleteAsync();
        await Assert.ThrowsAsync<EndOfStreamException>(() => waiting.WaitAsync(Limit, Token));
    }

    [Fact]
    public async Task Steps_take_turns_and_a_failed_handshake_returns_its_turn()
    {
        int running = 0;
        Task[] handshakes = [.. Enumerable.Range(0, 50).Select(_ => HandshakeAsync())];

        foreach (Task handshake in handshakes)
            await Assert.ThrowsAsync<InvalidDataException>(() => handshake.WaitAsync(Limit, Token));

        Task HandshakeAsync()
        {
            var stream = new HandshakeStream(new MemoryStream([1]), _turns);
            return stream.RunAsync(
                async () =>
                {
                    await StepAsync();
                    await stream.ReadExactlyAsync(new byte[1], Token);
                    await StepAsync();
                    throw new InvalidDataException();
                },
                Token);
        }

        async Task StepAsync()
        {
            Assert.Equal(1, Interlocked.Increment(ref running));
            await Task.Yield();
            Interlocked.Decrement(ref running);
        }
    }

    [Fact]
    public async Task A_timeout_ends_the_wait_for_a_turn()
    {
        await _turns.EnterAsync(Token);
        using var timeout = new CancellationTokenSource();
        Task handshake = Open().RunAsync(() => Task.CompletedTask, timeout.Token);
        await timeout.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handshake.WaitAsync(Limit, Token));
    }

    [Fact]
    public async Task A_started_handshake_finishes_before_those_that_arrived_later_start()
    {
        List<string> steps = [];
        var input = new ScriptedInput();
        var started = new HandshakeStream(input, _turns, rank: 1);
        Task first = started.RunAsync(
            async () =>
            {
                await started.ReadExactlyAsync(new byte[1], Token);
                steps.Add("finish");
            },
            Token);
        await input.IsRead.WaitAsync(Limit, Token);
        await _turns.EnterAsync(Token);
        Task later = _turns.EnterAsync(rank: 2, Token);

        await input.SendAsync();
        _turns.Leave();
        await later.WaitAsync(Limit, Token);

        Assert.Equal(["finish"], steps);
        await first.WaitAsync(Limit, Token);
    }

    [Fact]
    public async Task An_overdue_handshake_is_dropped_only_if_it_has_not_started_and_would_have_to_wait()
    {
        var input = new ScriptedInput();
        HandshakeStream started = Queued(input, isAbandoned: false);
        Task finishing = started.RunAsync(
            async () =>
            {
                await started.WriteAsync(new byte[1], Token);
                await started.ReadExactlyAsync(new byte[1], Token);
            },
            Token);
        await input.IsRead.WaitAsync(Limit, Token);
        await _turns.EnterAsync(Token);
        await input.SendAsync();

        IOException dropped = await Assert.ThrowsAsync<IOException>(
            () => Queued(Stream.Null, isAbandoned: false).RunAsync(Unexpected, Token).WaitAsync(Limit, Token));

        Assert.Contains("too many TLS handshakes", dropped.Message);
        _turns.Leave();
        await finishing.WaitAsync(Limit, Token);
    }

    [Fact]
    public async Task A_handshake_whose_client_has_left_is_not_computed()
    {
        await Assert.ThrowsAsync<EndOfStreamException>(
            () => Queued(Stream.Null, isAbandoned: true).RunAsync(Unexpected, Token).WaitAsync(Limit, Token));

        Assert.True(_turns.TryEnter());
    }

    private static Task Unexpected() => throw new InvalidOperationException("The handshake was started.");

    private HandshakeStream Queued(Stream inner, bool isAbandoned) => new(inner, _turns)
    {
        Queueing = new HandshakeQueueing(Limit, TimeProvider.System, () => isAbandoned),
        Overdue = new CancellationToken(canceled: true),
    };

    private HandshakeStream Open() => new(_client.Reader.AsStream(), _turns);

    /// <summary>One byte, whose reader has queued for its next turn when <see cref="SendAsync"/> completes.</summary>
    private sealed class ScriptedInput : DuplexStream, IValueTaskSource<int>
    {
        private readonly TaskCompletionSource<Action> _reader = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task IsRead => _reader.Task;

        public async Task SendAsync() => (await _reader.Task)();

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default) =>
            new(this, 0);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default) => default;

        int IValueTaskSource<int>.GetResult(short token) => 1;

        ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => ValueTaskSourceStatus.Pending;

        void IValueTaskSource<int>.OnCompleted(
            Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _reader.SetResult(() => continuation(state));
    }
}
