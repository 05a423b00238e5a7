using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

/// <summary>
/// Every kind of handler, with and without a circuit breaker, against every ending of a call at every moment. The cells
/// of one moment share a cluster.
/// </summary>
[Trait("Tier", "Default")]
public sealed class CallEndingTests
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(233);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(239);

    public enum Moment
    {
        Running,
        Rebalance,
        LostLock,
        Shutdown,
    }

    private enum Ending
    {
        Return,
        Throw,
        SwallowedCancellation,
        Timeout,
        Hang,
    }

    public static TheoryData<Moment> Moments => [.. Enum.GetValues<Moment>()];

    [Theory]
    [MemberData(nameof(Moments))]
    public async Task A_record_is_repeated_unless_its_call_returned_without_being_cancelled(Moment moment)
    {
        await using Scenario test = await CreateAsync();
        Cell[] cells =
        [
            .. from kind in Enum.GetValues<HandlerKind>()
               from ending in Enum.GetValues<Ending>()
               from hasBreaker in (bool[])[false, true]
               select new Cell(test, kind, ending, moment, hasBreaker),
        ];
        await Task.WhenAll(cells.Select(cell => cell.StartAsync()));
        if (moment == Moment.LostLock)
        {
            await test.Cluster[1].KillAsync();
            await Until(() => cells.All(cell => cell.IsCancelled));
            await test.Cluster.HealAsync(Token);
        }

        string[] wrong = [.. (await Task.WhenAll(cells.Select(cell => cell.FinishAsync()))).OfType<string>()];

        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
        Assert.Empty(await test.DeadLettersAsync());
    }

    private sealed class Cell(Scenario test, HandlerKind kind, Ending ending, Moment moment, bool hasBreaker)
    {
        private readonly TaskCompletionSource<CancellationToken> _started = new();
        private readonly TaskCompletionSource _firstCall = new();
        private readonly ManualTimeouts _clock = new();
        private IHost _host = null!;
        private int _calls;

        public bool IsCancelled => _started.Task.Result.IsCancellationRequested;

        private string Name => $"{kind}-{ending}-{(hasBreaker ? "breaker" : "plain")}";

        private Workload Work => new(test, kind, Name, HandleAsync);

        // A rebalance of a share group leaves the locks alone.
        private bool Drains => moment == Moment.Shutdown || (moment == Moment.Rebalance && kind != HandlerKind.Queue);

        private bool NeedsCancellation => ending is Ending.SwallowedCancellation or Ending.Hang;

        private bool TimesOut =>
            ending == Ending.Timeout || (NeedsCancellation && !Drains && moment != Moment.LostLock);

        private HandlerOptions Options => new()
        {
            CallTimeout = TimesOut ? CallTimeout : null,
            DrainTimeout = DrainTimeout,
            CircuitBreaker = hasBreaker ? new() { FailureThreshold = 1, BreakDuration = new(1) } : null,

            // An eager rebalance revokes the partition, whichever member gets it next.
            Consumer = moment switch
            {
                Moment.Rebalance => new() { Protocol = RebalanceProtocol.Classic, Assignor = AssignmentStrategy.Range },
                Moment.LostLock => new() { SessionTimeout = TimeSpan.FromSeconds(2) },
                _ => new(),
            },
        };

        public async Task StartAsync()
        {
            await Work.CreateAsync(1, lockMs: moment == Moment.LostLock ? 2000 : 30_000);
            _host = await Work.StartAsync(Options, _clock);
            await Until(() => _started.Task.IsCompleted);
        }

        /// <summary>Returns what went wrong, or null.</summary>
        public async Task<string?> FinishAsync()
        {
            Exception? error = await Record.ExceptionAsync(EndCallAsync);
            bool mustRepeat = ending != Ending.Return || moment == Moment.LostLock;
            return error is null && _calls > 1 == mustRepeat ? null : $"{Name}: {_calls} call(s) {error}";
        }

        private async Task EndCallAsync()
        {
            Task stopped = moment == Moment.Shutdown ? _host.StopAsync(Token) : Task.CompletedTask;
            IHost? other = moment == Moment.Rebalance ? await Work.StartAsync(Options) : null;
            if (Drains)
                await _clock.UntilStarted(DrainTimeout);
            else if (other is not null)
                await UntilHealth(other, null);

            if (ending == Ending.Return)
                _firstCall.SetResult();
            else if (ending == Ending.Throw)
                _firstCall.SetException(new IOException());
            else if (TimesOut || Drains)
                await _clock.ExpireAsync(TimesOut ? CallTimeout : DrainTimeout);

            await stopped;
            if (moment == Moment.Shutdown)
                await Work.StartAsync(Options);
            await Work.UntilFinished(1);
        }

        private Task HandleAsync(int value, CancellationToken token)
        {
            if (Interlocked.Increment(ref _calls) > 1)
                return Task.CompletedTask;

            // The call returns within the cancellation, before the service can close its consumer.
            if (ending == Ending.SwallowedCancellation)
                token.Register(_firstCall.SetResult);
            _started.SetResult(token);
            return ending == Ending.Timeout && moment != Moment.LostLock
                ? _firstCall.Task.WaitAsync(token)
                : _firstCall.Task;
        }
    }

    /// <summary>The system's clock, on which a test can expire the first call timeout or drain timeout.</summary>
    private sealed class ManualTimeouts : TimeProvider
    {
        private readonly ConcurrentDictionary<TimeSpan, ITimer> _timers = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = base.CreateTimer(callback, state, dueTime, period);
            if (dueTime == CallTimeout || dueTime == DrainTimeout)
                _timers.TryAdd(dueTime, timer);
            return timer;
        }

        public Task UntilStarted(TimeSpan timeout) => Until(() => _timers.ContainsKey(timeout));

        public async Task ExpireAsync(TimeSpan timeout)
        {
            await UntilStarted(timeout);
            Assert.True(_timers[timeout].Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan));
        }
    }
}
