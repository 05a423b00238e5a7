using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// A loop without a thread of its own. A round runs in the <see cref="RunQueue"/> of the thread that signalled it,
/// after that thread's other ready work.
/// </summary>
internal sealed class PoolLoop(Action round, LoopMeter? meter = null) : ILoop
{
    private const int Resting = 0;
    private const int Queued = 1;
    private const int Running = 2;
    private const int RunningAndSignalled = 3;

    private volatile bool _disposed;
    private int _state;

    public void Signal()
    {
        if (_disposed)
            return;

        // The caller's writes must be visible before the state is read, or a round that is starting could miss them.
        Interlocked.MemoryBarrier();
        int state = Volatile.Read(ref _state);
        while (state is Resting or Running)
        {
            int wanted = state == Resting ? Queued : RunningAndSignalled;
            int seen = Interlocked.CompareExchange(ref _state, wanted, state);
            if (seen == state)
            {
                if (state == Resting)
                    Queue();
                return;
            }

            state = seen;
        }
    }

    public void Dispose()
    {
        _disposed = true;
        meter?.Dispose();
    }

    private void Queue() => RunQueue.Post(static loop => ((PoolLoop)loop!).Execute(), this, defer: true);

    private void Execute()
    {
        Interlocked.Exchange(ref _state, Running);
        long began = meter?.BeginRound() ?? 0;
        if (!_disposed)
            round();
        meter?.EndRound(began);

        if (Interlocked.CompareExchange(ref _state, Resting, Running) == Running)
            return;

        // Signalled during the round. Requeue instead of looping, so that a busy loop does not starve other work.
        Interlocked.Exchange(ref _state, Queued);
        Queue();
    }
}
