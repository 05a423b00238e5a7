using System.Diagnostics;

namespace Broker.Benchmarks.Sdk;

/// <summary>Elapsed time, CPU time of all threads (native ones too) and managed allocations of this process.</summary>
internal readonly record struct Cost(double Seconds, double CpuSeconds, double Bytes)
{
    public static Cost Now => new(
        Stopwatch.GetElapsedTime(0).TotalSeconds,
        Environment.CpuUsage.TotalTime.TotalSeconds,
        GC.GetTotalAllocatedBytes(precise: true));

    public static Cost operator -(Cost end, Cost start) =>
        new(end.Seconds - start.Seconds, end.CpuSeconds - start.CpuSeconds, end.Bytes - start.Bytes);
}
