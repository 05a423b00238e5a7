namespace Broker.Replication;

/// <summary>
/// Resumes an await on the thread that completed it, once that thread has finished its current work item. Code in this
/// context has no thread affinity, and should not block.
/// </summary>
internal sealed class RunQueueContext : SynchronizationContext
{
    private RunQueueContext()
    {
    }

    public static RunQueueContext Instance { get; } = new();

    /// <summary>
    /// Starts an async method or a timer in this context, unless the caller has one, as the simulator does.
    /// </summary>
    public static T Start<T>(Func<T> start)
    {
        SynchronizationContext? outer = Current;
        SetSynchronizationContext(outer ?? Instance);
        try
        {
            return start();
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    public override void Post(SendOrPostCallback d, object? state) => RunQueue.Post(d, state);

    public override SynchronizationContext CreateCopy() => this;
}
