namespace Broker.Storage;

/// <summary>
/// Samples the CPU time that is spent inside a broker-wide lock. It does nothing unless
/// <see cref="LoopClock.IsCpuTime"/>, because reading a clock takes longer than most holds.
/// </summary>
internal sealed class LockMeter(LoopMeter meter)
{
    public static readonly LockMeter Progress = new(new("lock_progress"));
    public static readonly LockMeter Votes = new(new("lock_votes"));
    public static readonly LockMeter OpenFiles = new(new("lock_open_files"));
    public static readonly LockMeter DiskReserve = new(new("lock_disk_reserve"));
    public static readonly LockMeter ReadAhead = new(new("lock_read_ahead"));

    /// <summary>A prime, so that the samples do not follow a repeating sequence of calls.</summary>
    private const int SampleInterval = 7;

    private uint _holds;

    /// <summary>Call first inside the lock, and dispose the result last.</summary>
    public Hold Measure() => LoopClock.IsCpuTime && ++_holds % SampleInterval == 0
        ? new Hold(meter, LoopClock.Now, LoopClock.Timestamp)
        : default;

    public readonly struct Hold(LoopMeter? target, long cpuTime, long timestamp) : IDisposable
    {
        // The elapsed time includes preemption, and the CPU time includes the system call that reads it.
        public void Dispose() =>
            target?.Add(SampleInterval * Math.Min(LoopClock.Timestamp - timestamp, LoopClock.Now - cpuTime));
    }
}
