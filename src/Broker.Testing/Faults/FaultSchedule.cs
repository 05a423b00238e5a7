using System.Globalization;

namespace Broker.Testing.Faults;

/// <summary>Injects one seeded fault after another while a test body runs. Used once.</summary>
internal sealed class FaultSchedule
{
    private const int MinDelayMs = 20;
    private const int MaxDelayMs = 300;

    private readonly TestCluster _cluster;
    private readonly FaultScheduleOptions _options;
    private readonly int _seed;
    private readonly List<ScheduledFault> _injected = [];
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? _failure;

    public FaultSchedule(TestCluster cluster, FaultScheduleOptions options)
    {
        if (options.Kinds == 0 || (options.Kinds & ~FaultKinds.All) != 0)
            throw new ArgumentException($"Kinds is {options.Kinds}; use one or more FaultKinds.", nameof(options));
        ActiveFaults.Validate(options.MaxDuration, nameof(options.MaxDuration));
        if (options.MaxInterval != TimeSpan.Zero)
            ActiveFaults.Validate(options.MaxInterval, nameof(options.MaxInterval));

        _cluster = cluster;
        _options = options;
        _seed = options.Seed ?? ParseSeed(Environment.GetEnvironmentVariable(FaultScheduleOptions.SeedVariable));
    }

    public async Task<IReadOnlyList<ScheduledFault>> RunAsync(
        Func<CancellationToken, Task> body, CancellationToken token)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task injecting = CatchAsync(() => InjectAsync(end.Token), end);

        // Even a body that ends quickly meets a fault.
        await Task.WhenAny(_started.Task, injecting).ConfigureAwait(false);
        if (!injecting.IsCompleted)
            await CatchAsync(() => body(end.Token), end).ConfigureAwait(false);
        await injecting.ConfigureAwait(false);
        await CatchAsync(() => _cluster.HealAsync(token), end).ConfigureAwait(false);

        if (_failure is null && !token.IsCancellationRequested)
            return _injected;

        Exception failure = _failure ?? new OperationCanceledException(token);
        throw failure is OperationCanceledException && token.IsCancellationRequested
            ? new OperationCanceledException(FaultScheduleException.Describe(_seed, _injected, failure), failure, token)
            : new FaultScheduleException(_seed, _injected, failure);
    }

    private static int ParseSeed(string? text) =>
        string.IsNullOrWhiteSpace(text) ? Random.Shared.Next()
        : int.TryParse(text, CultureInfo.InvariantCulture, out int seed) ? seed
        : throw new ArgumentException(
            $"{FaultScheduleOptions.SeedVariable} is '{text}'; set it to the seed of a failed run, or unset it.");

    private static TimeSpan UpTo(TimeSpan max, Random random) =>
        TimeSpan.FromMilliseconds(Math.Ceiling(max.TotalMilliseconds * (1 + random.NextDouble()) / 2));

    /// <summary>Keeps the first failure. The end of the body ends the schedule, and the other way round.</summary>
    private async Task CatchAsync(Func<Task> run, CancellationTokenSource end)
    {
        try
        {
            await run().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Interlocked.CompareExchange(ref _failure, failure, null);
        }

        await end.CancelAsync().ConfigureAwait(false);
    }

    // Depends on nothing that the cluster does, such as who leads, so that a seed replays it.
    private IEnumerable<ScheduledFault> Plan()
    {
        var random = new Random(_seed);
        FaultKinds[] kinds =
            [.. Enum.GetValues<FaultKinds>().Where(kind => int.IsPow2((int)kind) && _options.Kinds.HasFlag(kind))];
        while (true)
        {
            random.Shuffle(kinds);
            foreach (FaultKinds kind in kinds)
            {
                bool hasDelay = kind is FaultKinds.ClientLatency or FaultKinds.SlowDisk;
                yield return new ScheduledFault(
                    kind,
                    kind == FaultKinds.LostResponse ? null : _cluster.Brokers[random.Next(_cluster.Brokers.Count)].Id,
                    UpTo(_options.MaxDuration, random),
                    TimeSpan.FromMilliseconds(hasDelay ? random.Next(MinDelayMs, MaxDelayMs + 1) : 0),
                    UpTo(_options.MaxInterval, random));
            }
        }
    }

    private async Task InjectAsync(CancellationToken end)
    {
        try
        {
            foreach (ScheduledFault fault in Plan())
            {
                end.ThrowIfCancellationRequested();
                Action heal = await BeginAsync(fault).ConfigureAwait(false);
                _injected.Add(fault);
                _options.OnFault?.Invoke(fault);
                _started.TrySetResult();
                await Task.Delay(fault.Duration, end).ConfigureAwait(false);
                heal();
                await _cluster.WaitUntilReadyAsync(end).ConfigureAwait(false);
                await Task.Delay(fault.Interval, end).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The caller heals the current fault.
        }
    }

    /// <summary>Returns the action that ends the fault.</summary>
    private async Task<Action> BeginAsync(ScheduledFault fault)
    {
        if (fault.Broker is not { } id)
            return _cluster.LostResponses.Arm(topic: null).Dispose;

        TestBroker broker = _cluster[id];
        (Task begun, Action heal) = fault.Kind switch
        {
            FaultKinds.Kill => (broker.KillAsync(), broker.Start),
            FaultKinds.Restart => (broker.StopAsync(), broker.Start),
            FaultKinds.PowerLoss => (broker.CutPowerAsync(), broker.Start),
            FaultKinds.Isolation => (broker.IsolateAsync(), broker.Reconnect),
            _ => (Task.CompletedTask, new Action(broker.Faults.Add(fault.Kind, fault.Delay).Dispose)),
        };
        await begun.ConfigureAwait(false);
        return heal;
    }
}
