using System.Diagnostics;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Workloads.Liveness;

/// <summary>Repeats one kind of operation. Times are <see cref="Stopwatch"/> timestamps. Thread-safe.</summary>
/// <param name="attempt">Gets whether to use the longer timeout, which a slow but working cluster needs.</param>
internal sealed class Probe(string function, Func<bool, Task<OperationValue>> attempt)
{
    private static readonly TimeSpan IntervalAfterSuccess = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IntervalAfterSlowSuccess = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan IntervalAfterFailure = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly SortedSet<long> _requested = [];
    private long _lastStart;
    private long _lastSuccessfulStart;
    private long? _tryingSince;

    public string Function => function;

    /// <summary>Adds an attempt that starts at this time, or when the attempt in flight then has ended.</summary>
    public void RequestAt(long time)
    {
        lock (_gate)
            _requested.Add(time);
    }

    /// <summary>Whether an attempt that started at this time or later has succeeded.</summary>
    public bool HasSucceededSince(long time)
    {
        lock (_gate)
            return _lastSuccessfulStart >= time;
    }

    /// <summary>How long it has been trying without success, not counting the time before the given one.</summary>
    public TimeSpan StallSince(long time)
    {
        lock (_gate)
            return _tryingSince is { } since ? Stopwatch.GetElapsedTime(Math.Max(since, time)) : TimeSpan.Zero;
    }

    public async Task RunAsync(ClientProcess process, CancellationToken until)
    {
        int failures = 0;
        bool isSlow = false;
        while (await Deadline.SleepAsync(PollInterval, until))
        {
            // On a busy machine, the handshakes of back-to-back attempts would make the other probes time out.
            TimeSpan interval = isSlow ? IntervalAfterSlowSuccess : IntervalAfterSuccess;
            if (!TryStart(failures == 0 ? interval : IntervalAfterFailure))
                continue;
            bool isLong = isSlow || failures % 2 == 1;
            OperationType result = await process.DoAsync(function, Nothing.Value, () => attempt(isLong));
            failures = result == OperationType.Ok ? 0 : failures + 1;
            lock (_gate)
            {
                if (failures > 0)
                    continue;
                (_lastSuccessfulStart, _tryingSince) = (_lastStart, null);
                isSlow = Stopwatch.GetElapsedTime(_lastStart) > Probes.AttemptTimeout / 2;
            }
        }
    }

    private bool TryStart(TimeSpan interval)
    {
        lock (_gate)
        {
            long now = Stopwatch.GetTimestamp();
            if (_requested.RemoveWhere(time => time <= now) == 0 && Stopwatch.GetElapsedTime(_lastStart) < interval)
                return false;
            _lastStart = now;
            _tryingSince ??= now;
            return true;
        }
    }
}
