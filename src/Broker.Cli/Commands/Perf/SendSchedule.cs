using System.Diagnostics;

namespace Broker.Cli.Commands.Perf;

/// <summary>
/// Numbers the records and sets their due times. With a rate, a due time does not depend on when earlier records were
/// sent, so a stall counts for every record that it delays (no coordinated omission). Thread-safe.
/// </summary>
internal sealed class SendSchedule(long start, double? rate, TimeSpan warmup, long? count, TimeSpan? duration)
{
    private readonly Lock _lock = new();
    private readonly long _end = duration is { } time ? start + Ticks(warmup + time) : long.MaxValue;
    private long _next;
    private long _measured;

    public long MeasureFrom { get; } = start + Ticks(warmup);

    /// <summary>With a rate, the end of the last record's time slot.</summary>
    public long End => Math.Min(_end, DueOf(_next) ?? 0);

    /// <summary>
    /// False when the run is complete. Overdue records are still sent after the duration: leaving them out would hide
    /// a stall at the end. A cluster that cannot sustain the rate is cut off at twice the duration.
    /// </summary>
    public bool TryNext(long now, out long sequence, out long due)
    {
        lock (_lock)
        {
            (sequence, due) = (_next, DueOf(_next) ?? now);
            if (due >= _end || _measured == count || now - _end > _end - start)
                return false;
            _next++;
            _measured += due >= MeasureFrom ? 1 : 0;
            return true;
        }
    }

    private static long Ticks(TimeSpan time) => (long)Math.Round(time.TotalSeconds * Stopwatch.Frequency);

    // Whole milliseconds, so that a high rate does not cost a wake-up per record.
    private long? DueOf(long sequence) => start + ((long?)(sequence * 1000 / rate) * (Stopwatch.Frequency / 1000));
}
