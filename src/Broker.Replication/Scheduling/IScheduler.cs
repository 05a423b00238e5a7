namespace Broker.Replication;

/// <summary>
/// Creates the loops that run all work other than I/O continuations. The simulator has its own implementation.
/// </summary>
internal interface IScheduler
{
    /// <summary>
    /// Creates a loop that runs <paramref name="round"/> whenever it is signalled. An exception that leaves a round
    /// is a broken invariant: it ends the process.
    /// </summary>
    ILoop CreateLoop(string name, LoopKind kind, Action round);

    /// <summary>Wraps a timer's work, so that its time counts for this kind of loop in the metrics.</summary>
    Action Metered(string kind, Action work) => work;

    /// <summary>
    /// The same time, but a timer that is created in the <see cref="RunQueueContext"/> may fire on an I/O thread. Its
    /// callback must not block, and it must be disposed.
    /// </summary>
    TimeProvider WithNetworkTimers(TimeProvider time) => time;

    /// <summary>
    /// Reports a change in the number of threads that are blocked on a disk. Some may belong to the thread pool, which
    /// must then run others in their place.
    /// </summary>
    void CompensateBlockedThreads(int change)
    {
    }

    /// <summary>
    /// Sets how many threads serve sockets. A process has one set of them, so this has no effect once it has used one.
    /// </summary>
    void UseNetworkThreads(int count)
    {
    }
}
