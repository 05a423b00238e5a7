namespace Broker.Cli.Commands.Serving;

/// <summary>
/// Returns memory to the operating system after a burst. An idle process never collects garbage by itself, so it would
/// keep its peak size. Acts on the whole process, which is why embedded brokers do not run it.
/// </summary>
internal sealed class MemoryTrimmer : IDisposable
{
    private const long IdleAllocationBytes = 8 << 20;
    private const long MinGrowthBytes = 32 << 20;

    /// <summary>With more small objects than this, a blocking collection could outlast an election timeout.</summary>
    private const long MaxCompactedBytes = 96 << 20;

    /// <summary>The pool takes two intervals to drop a burst's buffers.</summary>
    private const int IdleIntervals = 2;

    /// <summary>By then the tail cache has expired too, and the pool has dropped its buffers.</summary>
    private const int ExpiredIntervals = 7;

    private const int NativeIntervals = 6;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Writes allocate little, so only their CPU time shows that a collection would delay them.</summary>
    private static readonly TimeSpan IdleCpuTime = Interval / 10;

    private readonly HeapGrowth _growth = new();
    private readonly Timer _timer;
    private long _allocated;
    private TimeSpan _cpuTime;
    private long _settledBytes = Environment.WorkingSet;
    private int _intervals;
    private int _idleIntervals;
    private bool _awaitsExpiry;

    public MemoryTrimmer() => _timer = new Timer(_ => Trim(), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();

    private void Trim()
    {
        if (++_intervals % NativeIntervals == 0)
            NativeHeap.Trim();

        (long allocated, TimeSpan cpuTime) = (GC.GetTotalAllocatedBytes(), Environment.CpuUsage.TotalTime);
        bool isIdle = allocated - _allocated < IdleAllocationBytes && cpuTime - _cpuTime < IdleCpuTime;
        (_allocated, _cpuTime, _idleIntervals) = (allocated, cpuTime, isIdle ? _idleIntervals + 1 : 0);
        bool hasGrown = _idleIntervals >= IdleIntervals && Environment.WorkingSet >= _settledBytes + MinGrowthBytes;
        if (!hasGrown && !(_awaitsExpiry && _idleIntervals >= ExpiredIntervals))
        {
            if (_growth.IsCollectionDue(GC.GetTotalMemory(forceFullCollection: false)))
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            return;
        }

        _awaitsExpiry = _idleIntervals < ExpiredIntervals;

        GCGenerationInfo old = GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration];
        bool compacts = old.SizeAfterBytes - old.FragmentationAfterBytes < MaxCompactedBytes;
        GCCollectionMode mode = compacts ? GCCollectionMode.Aggressive : GCCollectionMode.Forced;
        GC.Collect(GC.MaxGeneration, mode, blocking: compacts, compacting: compacts);
        _settledBytes = Environment.WorkingSet;
    }
}
