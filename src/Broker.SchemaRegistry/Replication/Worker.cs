using Broker.Replication;
using Broker.Server.Partitions.Reading;

namespace Broker.SchemaRegistry.Replication;

/// <summary>
/// Runs parsing and compatibility checks on one thread, which starts on first use. That bounds their memory, and keeps
/// them off the threads that serve records. Thread-safe.
/// </summary>
internal sealed class Worker(IScheduler scheduler) : IDisposable
{
    private readonly Lock _gate = new();
    private DiskReads? _loop;
    private bool _isDisposed;

    /// <param name="token">Skips work that has not started.</param>
    public Task<T> RunAsync<T>(Func<T> work, CancellationToken token)
    {
        lock (_gate)
        {
            if (_isDisposed)
                throw RegistryException.Unavailable();
            return (_loop ??= new DiskReads(scheduler, 1, "schemas")).RunAsync(() =>
            {
                token.ThrowIfCancellationRequested();
                return work();
            });
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _loop?.Dispose();
        }
    }
}
