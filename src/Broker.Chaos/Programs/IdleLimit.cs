namespace Broker.Chaos.Programs;

/// <summary>The idle timeout of one wait. A program that waits for a CPU is slow, and not idle.</summary>
/// <param name="cpuWait">Reads <see cref="Clusters.LaunchedProcess.CpuWait"/>.</param>
internal sealed class IdleLimit(TimeSpan timeout, Func<TimeSpan> cpuWait)
{
    private readonly TimeSpan _waitBefore = cpuWait();

    /// <summary>The highest reading, because a process that exits takes its count with it.</summary>
    private TimeSpan _starved;

    /// <param name="silence">The time since the program's last progress.</param>
    public bool IsReachedAfter(TimeSpan silence)
    {
        if (silence >= timeout)
            _starved = new[] { _starved, cpuWait() - _waitBefore }.Max();
        return silence - _starved >= timeout;
    }
}
