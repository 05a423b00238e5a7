namespace Broker.Replication;

/// <summary>Wakes the one loop that waits on it; signals coalesce. Waiting allocates nothing.</summary>
internal sealed class AsyncSignal
{
    private readonly Lock _gate = new();
    private readonly ValueTaskCompletion<bool> _completion = new();
    private bool _signalled;
    private bool _waiting;

    public void Set()
    {
        lock (_gate)
        {
            if (!_waiting)
            {
                _signalled = true;
                return;
            }

            _waiting = false;
        }

        _completion.SetResult(true);
    }

    /// <summary>Consumes the signal if it is set. Only for the waiter, between its waits.</summary>
    public bool TryTake()
    {
        lock (_gate)
        {
            bool was = _signalled;
            _signalled = false;
            return was;
        }
    }

    /// <summary>One waiter at a time.</summary>
    public ValueTask WaitAsync()
    {
        lock (_gate)
        {
            if (_signalled)
            {
                _signalled = false;
                return ValueTask.CompletedTask;
            }

            _completion.Reset();
            _waiting = true;
            return new ValueTask(_completion, _completion.Version);
        }
    }
}
