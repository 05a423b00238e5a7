using System.Diagnostics;
using ThreadState = System.Diagnostics.ThreadState;

namespace Broker.Mutants;

/// <summary>
/// Decides whether a test hangs, however busy the machine is. This suite runs at the lowest priority, where a
/// timeout would fail a correct test, or count a surviving mutant as caught.
/// </summary>
internal static class HangDetector
{
    private const int IdleSamples = 100;
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CpuLimit = TimeSpan.FromSeconds(30);

    /// <summary>Waits for the task. Returns false if the process has nothing left to run, or keeps spinning.</summary>
    public static bool Completes(Task task)
    {
        TimeSpan cpuEnd = Environment.CpuUsage.TotalTime + CpuLimit;
        for (int idle = 0; idle < IdleSamples && Environment.CpuUsage.TotalTime < cpuEnd;)
        {
            if (Task.WaitAny([task], SampleInterval) == 0)
                return true;
            if (!IsAnotherThreadRunnable())
                idle++;
        }

        return task.IsCompleted;
    }

    private static bool IsAnotherThreadRunnable()
    {
        using var process = Process.GetCurrentProcess();
        return process.Threads.Cast<ProcessThread>()
            .Count(thread => thread.ThreadState is ThreadState.Running or ThreadState.Ready) > 1;
    }
}
