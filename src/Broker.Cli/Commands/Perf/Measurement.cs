using System.Diagnostics;
using HdrHistogram;

namespace Broker.Cli.Commands.Perf;

/// <summary>
/// Counts the records of the producers or of one group, in total and since the last progress line. Times are
/// <see cref="Stopwatch"/> timestamps. Thread-safe.
/// </summary>
internal sealed class Measurement
{
    private readonly Lock _lock = new();
    private readonly Window _total = new();
    private readonly Window _interval = new();
    private long _start;
    private long _last;
    private long _seen;

    /// <summary>All records, including those of the warm-up.</summary>
    public long Seen => Volatile.Read(ref _seen);

    public long? StartedAt => Volatile.Read(ref _start) is not 0 and var start ? start : null;

    /// <summary>Records that are due earlier belong to the warm-up. Only the first call counts.</summary>
    public void StartAt(long start) => Interlocked.CompareExchange(ref _start, start, 0);

    /// <param name="due">When the record should have been sent; 0 if unknown.</param>
    public void Add(int bytes, long due, long now)
    {
        long latency = due == 0 ? -1 : Stopwatch.GetElapsedTime(due, now).Ticks / TimeSpan.TicksPerMicrosecond;
        lock (_lock)
        {
            _interval.Add(bytes, latency);
            if (due == 0 || due >= _start)
                _total.Add(bytes, latency);
            _last = Math.Max(_last, now);
            _seen++;
        }
    }

    /// <summary>Makes idle time up to <paramref name="end"/> count toward the elapsed time.</summary>
    public void ExtendTo(long end)
    {
        lock (_lock)
            _last = Math.Max(_last, end);
    }

    public PerfResult Total()
    {
        lock (_lock)
            return _total.Result(_start == 0 || _last < _start ? default : Stopwatch.GetElapsedTime(_start, _last));
    }

    public PerfResult TakeInterval(TimeSpan elapsed)
    {
        lock (_lock)
        {
            PerfResult result = _interval.Result(elapsed);
            _interval.Reset();
            return result;
        }
    }

    private sealed class Window
    {
        private readonly LongHistogram _microseconds = new(TimeSpan.MicrosecondsPerDay, 3);
        private long _records;
        private long _bytes;

        public void Add(int bytes, long latency)
        {
            (_records, _bytes) = (_records + 1, _bytes + bytes);
            if (latency >= 0)
                _microseconds.RecordValue(Math.Min(latency, TimeSpan.MicrosecondsPerDay));
        }

        public void Reset()
        {
            _records = _bytes = 0;
            _microseconds.Reset();
        }

        public PerfResult Result(TimeSpan elapsed) => new(
            _records,
            _bytes,
            elapsed.TotalSeconds,
            _microseconds.TotalCount == 0
                ? null
                : new(Math.Round(_microseconds.GetMean()) / 1000, At(50), At(95), At(99), At(99.9), At(100)));

        private double At(double percentile) => _microseconds.GetValueAtPercentile(percentile) / 1000.0;
    }
}

internal sealed record PerfResult(long Records, long Bytes, double Seconds, Latencies? Latency)
{
    public double RecordsPerSecond => Seconds > 0 ? Records / Seconds : 0;

    public double MibPerSecond => Seconds > 0 ? Bytes / Seconds / (1 << 20) : 0;
}

/// <summary>In milliseconds.</summary>
internal sealed record Latencies(double Mean, double P50, double P95, double P99, double P999, double Max);
