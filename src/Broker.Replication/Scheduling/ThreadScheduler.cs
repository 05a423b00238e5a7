namespace Broker.Replication;

/// <summary>Runs loops on real threads and the thread pool. The simulator replaces it.</summary>
public sealed class ThreadScheduler : IScheduler
{
    public ILoop CreateLoop(string name, LoopKind kind, Action round) => kind switch
    {
        LoopKind.Pool => new PoolLoop(round),
        LoopKind.Disk => new DiskLoop(name, round),
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "Unknown loop kind."),
    };

    public void CompensateBlockedThreads(int change) => StallWatchdog.AddPoolThreads(change);

    public void UseNetworkThreads(int count) => SocketPoller.ThreadCount = Math.Max(1, count);
}
