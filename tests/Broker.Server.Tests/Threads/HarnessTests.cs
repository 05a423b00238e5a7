using System.Threading.Channels;
using Broker.Interleaving;
using Xunit;

namespace Broker.Server.Tests.Threads;

/// <summary>The interleaving harness reports each kind of failure, replays it, and accepts correct code.</summary>
[Collection(nameof(Interleavings))]
public sealed class HarnessTests
{
    [ThreadStatic]
    private static bool _wasUnwound;

    [Fact]
    public void A_failed_run_leaves_no_thread_static_state()
    {
        Assert.Throws<InterleavingException>(() => Interleavings.Explore(run => run.Start(() =>
        {
            _wasUnwound = true;
            run.WaitUntil(() => false);
        })));

        Interleavings.Explore(run => run.Start(() => Assert.False(_wasUnwound)), seeds: 20);
    }

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    [Fact]
    public void Finds_a_lost_update() => AssertFinds("EqualException", async run =>
    {
        int count = 0;
        await run.Together(() => count++, () => count++);
        Assert.Equal(2, count);
    });

    [Fact]
    public void Finds_an_unguarded_collection() => AssertFinds("data race", run =>
    {
        Dictionary<int, string> names = [];
        return run.Together(() => names[1] = "one", () => names.TryGetValue(2, out _));
    });

    [Fact]
    public void Finds_locks_taken_in_opposite_orders() => AssertFinds("deadlock", run =>
    {
        Lock first = new(), second = new();
        return run.Together(
            () => Locked(first, () => Locked(second, run.Yield)), () => Locked(second, () => Locked(first, run.Yield)));
    });

    [Fact]
    public void Finds_a_registration_disposed_under_the_lock_of_its_callback() => AssertFinds("deadlock", run =>
    {
        Lock gate = new();
        var source = new CancellationTokenSource();
        CancellationTokenRegistration registration = source.Token.Register(() => Locked(gate, run.Yield));
        return run.Together(source.Cancel, () => Locked(gate, () => registration.Dispose()));
    });

    [Fact]
    public void Finds_a_lost_wake_up() => AssertFinds("lost wake-up", run =>
    {
        TaskCompletionSource? waiter = null;
        run.Start(() => waiter?.SetResult());
        return (waiter = new TaskCompletionSource()).Task;
    });

    [Fact]
    public void Timer_callbacks_come_after_disposal() => AssertFinds("FalseException", run =>
    {
        bool isDisposed = false;
        using (run.Time.CreateTimer(_ => Assert.False(isDisposed), null, Tick, Tick))
            run.Time.Advance(Tick);
        isDisposed = true;
        return Task.CompletedTask;
    });

    [Fact]
    public void Timer_callbacks_overlap() => AssertFinds("data race", run =>
    {
        List<int> calls = [];
        using ITimer timer = run.Time.CreateTimer(_ => calls.Add(1), null, Tick, Tick);
        run.Time.Advance(Tick);
        run.Time.Advance(Tick);
        return Task.CompletedTask;
    });

    [Theory]
    [InlineData(3)]
    public void Framework_tasks_stay_in_the_schedule(int writers) => Interleavings.Explore(async run =>
    {
        using var source = new CancellationTokenSource();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(source.Token);
        using var turn = new SemaphoreSlim(1);
        var channel = Channel.CreateBounded<int>(1);
        CancellationToken token = linked.Token;
        int count = 0;
        Task all = Task.WhenAll(Enumerable.Range(0, writers).Select(_ => Task.Run(WriteAsync, token)));
        for (int i = 1; i <= writers; i++)
            Assert.Equal(i, await channel.Reader.ReadAsync(token));
        await Task.WhenAny(all.WaitAsync(token), Task.Delay(Timeout.InfiniteTimeSpan, token));
        await source.CancelAsync();
        Assert.Equal(writers * Tick, run.Time.Elapsed);

        async Task WriteAsync()
        {
            await turn.WaitAsync(token).ConfigureAwait(false);
            await Task.Yield();
            await Task.Delay(Tick, token).ConfigureAwait(false);
            await channel.Writer.WriteAsync(++count, token).ConfigureAwait(false);
            turn.Release();
        }
    });

    internal static void AssertFinds(string reason, Func<Run, Task> scenario, PlantedRace? planted = null)
    {
        var found = Assert.Throws<InterleavingException>(() => Interleavings.Explore(scenario, 3000, planted));
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {found.Seed}: {found.Reason}");
        Assert.Matches(reason, found.Reason);
        var replayed = Assert.Throws<InterleavingException>(() => Interleavings.Replay(scenario, found.Seed, planted));
        Assert.Equal(found.Message, replayed.Message);
    }

    private static void Locked(Lock gate, Action action)
    {
        lock (gate)
            action();
    }
}
