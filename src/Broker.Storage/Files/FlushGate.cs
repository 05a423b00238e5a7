namespace Broker.Storage;

/// <summary>
/// Serializes the flushes of one descriptor and remembers a failure. Linux reports a write-back error once per
/// descriptor, so of two threads that flush it, one would otherwise see success.
/// </summary>
internal sealed class FlushGate
{
    private readonly Lock _gate = new();
    private string? _failure;

    public void Run<T>(Action<T> flush, T target)
    {
        lock (_gate)
        {
            if (_failure is not null)
                throw new FlushFailedException(_failure);

            try
            {
                flush(target);
            }
            catch (FlushFailedException failure)
            {
                _failure = failure.Message;
                throw;
            }
        }
    }
}
