using System.Collections.Immutable;
using System.Diagnostics;

namespace Broker.Replication;

/// <summary>
/// Keeps one slow or blocked work item from delaying others, Raft's heartbeats above all. It moves the work that is
/// queued behind the item to the thread pool, polls the sockets while every I/O thread is stalled, and adds threads to
/// a starved pool.
/// </summary>
internal static class StallWatchdog
{
    private const int IntervalMs = 20;

    private static readonly Lock PoolGate = new();
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(5);

    private static ImmutableArray<RunQueue> _queues = [];
    private static volatile SocketPoller? _poller;
    private static bool _isStarted;

    public static RunQueue Watch(RunQueue queue)
    {
        ImmutableInterlocked.Update(ref _queues, all => all.RemoveAll(RetireIfEnded).Add(queue));
        if (!Interlocked.Exchange(ref _isStarted, true))
            new Thread(Run) { IsBackground = true, Name = "io-watchdog" }.UnsafeStart();
        return queue;
    }

    public static void Watch(SocketPoller poller) => _poller = poller;

    /// <summary>Changes how many threads the pool starts without delay.</summary>
    public static void AddPoolThreads(int change)
    {
        lock (PoolGate)
        {
            ThreadPool.GetMinThreads(out int workers, out int ports);
            ThreadPool.SetMinThreads(workers + change, ports);
        }
    }

    private static bool RetireIfEnded(RunQueue queue)
    {
        if (queue.IsAlive)
            return false;

        queue.PoolMeter.Dispose();
        return true;
    }

    private static void Run()
    {
        var starvation = new PoolStarvation();
        long sampledAt = 0;
        while (true)
        {
            if (_poller is { } poller && poller.IsStalled(Tolerance))
                poller.PollForPool(IntervalMs);
            else
                Thread.Sleep(IntervalMs);

            foreach (RunQueue queue in _queues)
            {
                if (queue.HasOverrun(Tolerance))
                    queue.MoveToPool();
            }

            // Polling returns early.
            if (Stopwatch.GetElapsedTime(sampledAt).TotalMilliseconds < IntervalMs)
                continue;
            sampledAt = Stopwatch.GetTimestamp();
            int change = starvation.Sample(ThreadPool.PendingWorkItemCount, ThreadPool.CompletedWorkItemCount);
            if (change != 0)
                AddPoolThreads(change);
        }
    }
}
