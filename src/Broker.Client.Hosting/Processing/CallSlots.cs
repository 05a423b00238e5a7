namespace Broker.Client.Hosting.Processing;

/// <summary>
/// Counts the running calls, and keeps a few slots for the partitions that have none, so that hung calls stop only
/// their own partitions. Guarded by the dispatcher's lock.
/// </summary>
internal sealed class CallSlots(
    HandlerOptions options, IReadOnlyCollection<PartitionWindow> windows, TimeProvider clock)
{
    private readonly int _reserve = options.ReservedConcurrency ?? (int)((options.MaxConcurrency + 4L) / 8);
    private TaskCompletionSource? _changed;
    private long _lastChange;
    private int _used;

    /// <summary>Completes when <see cref="Admits"/> may have changed.</summary>
    public Task Changed => (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Whether the partition may take a slot, provided that one is free.</summary>
    public bool Admits(PartitionWindow window)
    {
        int free = options.MaxConcurrency - _used;
        return free > _reserve || window.Calls == 0 || windows.Where(each => each.Calls == 0).Take(free).Count() < free;
    }

    /// <param name="calls">1 when a call starts, -1 when it ends, and 0 after any other change.</param>
    public void Change(PartitionWindow window, int calls)
    {
        window.Calls += calls;
        _used += calls;
        if (calls != 0)
            _lastChange = clock.GetTimestamp();
        _changed?.SetResult();
        _changed = null;
    }

    /// <summary>Null unless calls have been running for too long without any ending, and they block others.</summary>
    public string? DescribeStall() =>
        _used > 0 && clock.GetElapsedTime(_lastChange) > options.StalledAfter
        && (_used >= options.MaxConcurrency || windows.Any(window => window.HasWaiting))
            ? HandlerStatus.StallOf(_used, options.StalledAfter.Value)
            : null;
}
