using System.Collections.Concurrent;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>Runs loops on real threads and the thread pool. The simulator replaces it.</summary>
internal sealed class ThreadScheduler : IScheduler
{
    private static readonly ConcurrentDictionary<string, LoopMeter> TimerMeters = [];

    public ILoop CreateLoop(string name, LoopKind kind, Action round) => kind switch
    {
        LoopKind.Pool => new PoolLoop(round, NewMeter(name)),
        LoopKind.Disk => new DiskLoop(name, round),
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "Unknown loop kind."),
    };

    public Action Metered(string kind, Action work)
    {
        LoopMeter meter = TimerMeters.GetOrAdd(kind, NewMeter);
        return () =>
        {
            long began = LoopClock.Now;
            work();
            meter.Add(LoopClock.Now - began);
        };
    }

    public TimeProvider WithNetworkTimers(TimeProvider time) => PolledClock.For(time);

    public void CompensateBlockedThreads(int change) => StallWatchdog.AddPoolThreads(change);

    public void UseNetworkThreads(int count) => SocketPoller.ThreadCount = Math.Max(1, count);

    /// <summary>A loop's kind is its name without the numbers at its end.</summary>
    internal static LoopMeter NewMeter(string name) =>
        new(name.AsSpan().TrimEnd("-.0123456789").ToString().Replace('-', '_'));
}
