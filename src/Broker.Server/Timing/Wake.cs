using Broker.Replication;

namespace Broker.Server.Timing;

/// <summary>
/// An allocation-free auto-reset event: <see cref="Set"/> ends the current wait or, if there is none, the next.
/// Repeated sets coalesce. Any thread may set it; one waiter at a time.
/// </summary>
internal sealed class Wake
{
    private readonly Lock _gate = new();
    private readonly ValueTaskCompletion<bool> _source = new();
    private bool _isSet;
    private bool _isAwaited;

    public void Set()
    {
        lock (_gate)
        {
            if (!_isAwaited)
            {
                _isSet = true;
                return;
            }

            _isAwaited = false;
        }

        _source.SetResult(true);
    }

    public ValueTask WaitAsync()
    {
        lock (_gate)
        {
            if (_isSet)
            {
                _isSet = false;
                return ValueTask.CompletedTask;
            }

            _source.Reset();
            _isAwaited = true;
            return new ValueTask(_source, _source.Version);
        }
    }
}
