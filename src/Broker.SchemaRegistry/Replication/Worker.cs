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

    /// <summary>
    /// Repeats the work once if an allocation fails. A schema's text needs several large objects, which the runtime can
    /// refuse while gaps between objects still take a sixth of a small heap.
    /// </summary>
    public static T WithCompaction<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (OutOfMemoryException)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            return work();
        }
    }

    /// <param name="work">Must be safe to repeat.</param>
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
                return WithCompaction(work);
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
