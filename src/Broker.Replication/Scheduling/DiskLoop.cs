using Broker.Storage;

namespace Broker.Replication;

/// <summary>A loop with a background thread of its own, for rounds that block on files.</summary>
internal sealed class DiskLoop : ILoop
{
    private readonly Action _round;
    private readonly ThreadSemaphore _wake = new();
    private readonly LoopMeter _continuations = new("after_flush");
    private bool _signalled;
    private volatile bool _disposed;

    public DiskLoop(string name, Action round)
    {
        _round = round;
        new Thread(() => Run(name)) { IsBackground = true, Name = name }.Start();
    }

    public void Signal()
    {
        if (Interlocked.Exchange(ref _signalled, true))
            return;

        // Deferred, so that one round and one flush take the writes of all groups that the turn has stepped.
        if (RunQueue.IsInTurn)
            RunQueue.Post(static wake => ((ThreadSemaphore)wake!).Release(), _wake, defer: true);
        else
            _wake.Release();
    }

    public void RunWithContinuations(Action action)
    {
        RunQueue queue = RunQueue.OfThread;
        long began = _continuations.BeginRound();
        queue.BeginTurn();
        try
        {
            action();
        }
        finally
        {
            queue.FinishTurn();
            _continuations.EndRound(began);
        }
    }

    public void Dispose()
    {
        _disposed = true;
        _continuations.Dispose();
        _wake.Release();
    }

    private void Run(string name)
    {
        using LoopMeter meter = ThreadScheduler.NewMeter(name);
        while (true)
        {
            _wake.Wait();
            if (_disposed)
                return;

            Interlocked.Exchange(ref _signalled, false);
            long began = meter.BeginRound();
            _round();
            meter.EndRound(began);
        }
    }
}
