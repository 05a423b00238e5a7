using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Broker.Storage;

/// <summary>
/// The clock of <see cref="LoopMeter"/>: elapsed time or, for benchmarks, the calling thread's CPU time, which leaves
/// out preemption but costs a system call. Nothing may depend on its readings, because the simulator cannot replace it.
/// </summary>
internal static class LoopClock
{
    private const int ThreadCpuClock = 3;

    private static readonly ClockFunction? ReadCpuClock =
        OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("BROKER_LOOP_CLOCK") == "cpu"
            ? Marshal.GetDelegateForFunctionPointer<ClockFunction>(
                NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "clock_gettime"))
            : null;

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int ClockFunction(int clock, ref long time);

    public static bool IsCpuTime => ReadCpuClock is not null;

    /// <summary>In <see cref="Stopwatch"/> ticks, which are nanoseconds on Linux.</summary>
    public static long Now => IsCpuTime ? CpuTime() : Timestamp;

    internal static long Timestamp => Stopwatch.GetTimestamp();

    /// <summary>Like <see cref="Now"/>, for a caller that has just read the <see cref="Stopwatch"/>.</summary>
    public static long At(long timestamp) => IsCpuTime ? CpuTime() : timestamp;

    internal static TimeSpan ToTimeSpan(long ticks) => Stopwatch.GetElapsedTime(0, ticks);

    private static long CpuTime()
    {
        Span<long> time = stackalloc long[2];
        _ = ReadCpuClock!(ThreadCpuClock, ref time[0]);
        long now = (time[0] * 1_000_000_000) + time[1];
        PauseMeter.Observe(now);
        return now;
    }
}
