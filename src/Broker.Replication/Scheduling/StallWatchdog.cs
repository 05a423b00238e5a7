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

    /// <summary>A stall of a nearly idle process delays few requests, and heartbeats have this much time.</summary>
    private const int IdleIntervalMs = 100;

    /// <summary>Several times the turns that heartbeats cause.</summary>
    private const int IdleTurnsPerSecond = 200;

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
        (long sampledAt, long sampledTurns, bool isIdle) = (0, 0, false);
        while (true)
        {
            if (_poller is { } poller && poller.IsStalled(Tolerance))
                poller.PollForPool(IntervalMs);
            else
                Thread.Sleep(isIdle ? IdleIntervalMs : IntervalMs);

            (long turns, bool hasStall) = (0, false);
            foreach (RunQueue queue in _queues)
            {
                turns += queue.Turns;
                hasStall |= queue.HasOverrun(TimeSpan.Zero);
                if (queue.HasOverrun(Tolerance))
                    queue.MoveToPool();
            }

            // Polling returns early.
            TimeSpan elapsed = Stopwatch.GetElapsedTime(sampledAt);
            if (elapsed.TotalMilliseconds < IntervalMs)
                continue;
            long pending = ThreadPool.PendingWorkItemCount;
            isIdle = !hasStall && pending == 0 && turns - sampledTurns < IdleTurnsPerSecond * elapsed.TotalSeconds;
            (sampledAt, sampledTurns) = (Stopwatch.GetTimestamp(), turns);
            int change = starvation.Sample(pending, ThreadPool.CompletedWorkItemCount);
            if (change != 0)
                AddPoolThreads(change);
        }
    }
}
