namespace Broker.Server.Routing;

/// <summary>Counts calls in progress, so that their owner can close after the last of them. Thread-safe.</summary>
internal sealed class ActiveCalls
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _idle;
    private int _count;

    /// <summary>False once it is closing.</summary>
    public bool TryEnter()
    {
        lock (_gate)
        {
            _count += _idle is null ? 1 : 0;
            return _idle is null;
        }
    }

    public void Leave()
    {
        lock (_gate)
        {
            if (--_count == 0)
                _idle?.TrySetResult();
        }
    }

    public Task CloseAsync()
    {
        lock (_gate)
        {
            _idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_count == 0)
                _idle.TrySetResult();
            return _idle.Task;
        }
    }
}
