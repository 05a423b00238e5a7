namespace Broker.Replication;

/// <summary>
/// Hands out the loops on which everything that is not an I/O continuation runs. The simulator has one too.
/// </summary>
public interface IScheduler
{
    /// <summary>
    /// Makes a loop that runs <paramref name="round"/> whenever it has been signalled. An exception that leaves a round
    /// is a broken invariant: it ends the process.
    /// </summary>
    ILoop CreateLoop(string name, LoopKind kind, Action round);

    /// <summary>
    /// Reports that so many more threads, or fewer if negative, are blocked on a disk. Some may belong to the thread
    /// pool, which must then run others in their place.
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
