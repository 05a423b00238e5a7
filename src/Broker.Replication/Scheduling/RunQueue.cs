using System.Diagnostics;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The work that the current thread has made runnable. The thread runs it itself, in order, instead of waking another
/// thread, so one wake-up carries a request from the socket through Raft to the next socket. Work that is left after a
/// turn of five milliseconds, or that waits behind a blocked item, moves to the thread pool.
/// </summary>
internal sealed class RunQueue
{
    private const int MaxRetainedItems = 4096;

    private static readonly long TurnLength = Stopwatch.Frequency / 200;

    [ThreadStatic]
    private static RunQueue? _ofThread;

    private readonly Lock _gate = new();
    private readonly Thread _thread = Thread.CurrentThread;
    private Queue<Item> _ready = new();
    private Queue<Item> _deferred = new();
    private SynchronizationContext? _outer;

    /// <summary>The timestamp at which the turn ends; zero between turns.</summary>
    private long _turnEnd;

    public static RunQueue OfThread => _ofThread ??= StallWatchdog.Watch(new RunQueue());

    public static bool IsInTurn => _ofThread is { _turnEnd: not 0 };

    /// <summary>A loop that never has to wait must yield once this is true.</summary>
    public static bool IsTurnOver => _ofThread?.HasOverrun(TimeSpan.Zero) == true;

    public bool IsAlive => _thread.IsAlive;

    /// <summary>The turns that have begun. Any thread may read it.</summary>
    public long Turns { get; private set; }

    /// <summary>Counts the turns of a pool thread. The watchdog disposes it after the thread has ended.</summary>
    public LoopMeter PoolMeter { get; } = new("pool");

    /// <summary>Runs the callback in the current thread's turn or, outside a turn, on the thread pool.</summary>
    /// <param name="defer">Waits until nothing else is ready, so that the callback finds a whole batch of work.</param>
    public static void Post(SendOrPostCallback callback, object? state, bool defer = false)
    {
        if (_ofThread is not { _turnEnd: not 0 } queue)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static item => Run([item]), new Item(callback, state), false);
            return;
        }

        lock (queue._gate)
            (defer ? queue._deferred : queue._ready).Enqueue(new Item(callback, state));
    }

    /// <summary>Any thread.</summary>
    public bool HasOverrun(TimeSpan by) =>
        Volatile.Read(ref _turnEnd) is not 0 and var end && Stopwatch.GetElapsedTime(end) > by;

    /// <summary>Collects posted work until <see cref="FinishTurn"/>. Turns do not nest.</summary>
    public void BeginTurn()
    {
        Turns++;
        _outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(RunQueueContext.Instance);
        Volatile.Write(ref _turnEnd, Stopwatch.GetTimestamp() + TurnLength);
    }

    /// <summary>Runs the posted work, and the work that it posts.</summary>
    public void FinishTurn()
    {
        try
        {
            long began = LoopClock.Now;
            while (TryTake(out Item item))
            {
                LoopMeter.Current = null;
                item.Callback(item.State);
                long timestamp = Stopwatch.GetTimestamp();
                long ended = LoopClock.At(timestamp);
                LoopMeter.Current?.Add(ended - began);
                began = ended;
                if (timestamp > _turnEnd)
                    break;
            }
        }
        finally
        {
            LoopMeter.Current = null;
            Volatile.Write(ref _turnEnd, 0);
            SynchronizationContext.SetSynchronizationContext(_outer);
            MoveToPool();
        }
    }

    /// <summary>Any thread. The work moves in two halves, so that a lasting backlog spreads over all cores.</summary>
    public void MoveToPool()
    {
        Item[] items;
        lock (_gate)
        {
            if (_ready.Count + _deferred.Count == 0)
                return;

            items = [.. _ready, .. _deferred];
            _ready.Clear();
            _deferred.Clear();
            if (items.Length > MaxRetainedItems)
                (_ready, _deferred) = (new(), new());
        }

        int half = items.Length / 2;
        if (half > 0)
            ThreadPool.UnsafeQueueUserWorkItem(static part => Run(part.Span), items.AsMemory(0, half), false);
        ThreadPool.UnsafeQueueUserWorkItem(static part => Run(part.Span), items.AsMemory(half), false);
    }

    private static void Run(ReadOnlySpan<Item> items)
    {
        RunQueue queue = OfThread;
        long began = queue.PoolMeter.BeginRound();
        queue.BeginTurn();
        foreach (Item item in items)
            Post(item.Callback, item.State);
        queue.FinishTurn();
        queue.PoolMeter.EndRound(began);
    }

    private bool TryTake(out Item item)
    {
        lock (_gate)
        {
            if (_ready.Count == 0)
                (_ready, _deferred) = (_deferred, _ready);
            return _ready.TryDequeue(out item);
        }
    }

    private readonly record struct Item(SendOrPostCallback Callback, object? State);
}
