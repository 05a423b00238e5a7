namespace Broker.Replication;

/// <summary>
/// An asynchronous FIFO semaphore whose waiters resume in their own context. SemaphoreSlim would resume a cancellable
/// wait on the thread pool.
/// </summary>
internal sealed class Turns(int places)
{
    private readonly Lock _gate = new();
    private readonly PriorityQueue<TaskCompletionSource, (long Rank, long Arrival)> _waiting = new();
    private int _free = places;
    private long _arrivals;

    /// <summary>Takes a turn if one is free.</summary>
    public bool TryEnter()
    {
        lock (_gate)
        {
            if (_free == 0)
                return false;
            _free--;
            return true;
        }
    }

    /// <summary>The turn ends when it is disposed, or with <see cref="Leave"/>; do only one of the two.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled, and no turn was taken.</exception>
    public Task<Turn> EnterAsync(CancellationToken token) => EnterAsync(rank: 0, token);

    /// <summary>Enters ahead of all waiters with a higher rank.</summary>
    /// <inheritdoc cref="EnterAsync(CancellationToken)"/>
    public async Task<Turn> EnterAsync(long rank, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        TaskCompletionSource turn;
        lock (_gate)
        {
            if (TryEnter())
                return new(this);
            turn = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(turn, (rank, _arrivals++));
        }

        using (token.UnsafeRegister(
            static (waiting, over) => ((TaskCompletionSource)waiting!).TrySetCanceled(over), turn))
        {
            await turn.Task;
            return new(this);
        }
    }

    public void Leave()
    {
        lock (_gate)
        {
            while (_waiting.TryDequeue(out TaskCompletionSource? next, out _))
            {
                if (next.TrySetResult())
                    return;
            }

            _free++;
        }
    }

    public readonly struct Turn(Turns turns) : IDisposable
    {
        public void Dispose() => turns.Leave();
    }
}
