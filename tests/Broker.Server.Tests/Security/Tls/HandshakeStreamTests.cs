using System.IO.Pipelines;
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

    private HandshakeStream Open() => new(_client.Reader.AsStream(), _turns);
}
