using System.Collections.Concurrent;
using Broker.Replication;

namespace Broker.Server.Partitions.Reading;

/// <summary>
/// Dedicated loops for reads that miss the tail cache. A cold read takes milliseconds, and the thread pool has only one
/// thread per core, so a few slow readers could stall every other request. Reads from memory bypass these loops.
/// </summary>
internal sealed class DiskReads : IDisposable
{
    private readonly ConcurrentQueue<Read> _waiting = new();
    private readonly ConcurrentQueue<Read>[] _ordered;
    private readonly ILoop[] _loops;
    private readonly Read?[] _running;
    private int _next;
    private volatile bool _isDisposed;

    public DiskReads(IScheduler scheduler, int loops, string name = "disk-read")
    {
        _ordered = [.. Enumerable.Range(0, loops).Select(_ => new ConcurrentQueue<Read>())];
        _loops = new ILoop[loops];
        _running = new Read?[loops];
        foreach (int i in Enumerable.Range(0, loops))
            _loops[i] = scheduler.CreateLoop(name + "-" + i, LoopKind.Disk, () => ReadAll(i));
    }

    /// <summary>
    /// Runs <paramref name="read"/>, which may block, on one of the loops. The limit on requests in flight bounds the
    /// queue.
    /// </summary>
    public Task<T> RunAsync<T>(Func<T> read) => Enqueue(new Read<T>(read, null));

    /// <summary>Runs work after all earlier work with the same key, which always uses the same loop.</summary>
    public Task<T> RunInOrderAsync<T>(int key, Func<T> work)
    {
        var job = new Read<T>(work, null);
        int loop = (key & int.MaxValue) % _loops.Length;
        _ordered[loop].Enqueue(job);
        _loops[loop].Signal();
        RefuseIfDisposed();
        return job.Task;
    }

    /// <summary>Runs a read that a client is waiting for.</summary>
    /// <param name="read">Must write to nothing that the caller reuses, because it can outlive the call.</param>
    /// <param name="discard">Releases what the read holds if it fails, or finishes after it was abandoned.</param>
    /// <exception cref="TimeoutException">The disk is hung, and the read was abandoned.</exception>
    public Task<T> RunForClientAsync<T>(Func<T> read, Action? discard = null) =>
        Enqueue(new Read<T>(read, discard ?? (static () => { })));

    /// <summary>
    /// Call periodically while the disk is hung. Abandons the clients' reads that the previous call saw too: each
    /// blocks all later responses on its connection.
    /// </summary>
    public void AbandonStalled()
    {
        foreach (Read? running in _running)
            running?.AbandonIfSeen();
        for (int left = _waiting.Count; left > 0 && _waiting.TryDequeue(out Read? read); left--)
        {
            if (!read.AbandonIfSeen())
                _waiting.Enqueue(read);
        }

        foreach (ILoop loop in _loops)
            loop.Signal();
        RefuseIfDisposed();
    }

    private Task<T> Enqueue<T>(Read<T> job)
    {
        _waiting.Enqueue(job);

        // An idle loop if there is one, so that the job does not wait behind a slow read.
        int loop = (Interlocked.Increment(ref _next) & int.MaxValue) % _loops.Length;
        for (int tried = 0; tried < _loops.Length && Volatile.Read(ref _running[loop]) is not null; tried++)
            loop = (loop + 1) % _loops.Length;
        _loops[loop].Signal();
        RefuseIfDisposed();
        return job.Task;
    }

    public void Dispose()
    {
        foreach (ILoop loop in _loops)
            loop.Dispose();
        _isDisposed = true;
        RefuseIfDisposed();
    }

    private void RefuseIfDisposed()
    {
        // Either the thread that queued a job sees the flag, or the thread that set the flag sees the job.
        Interlocked.MemoryBarrier();
        if (!_isDisposed)
            return;

        foreach (ConcurrentQueue<Read> queue in _ordered.Append(_waiting))
        {
            while (queue.TryDequeue(out Read? read))
                read.Refuse();
        }
    }

    private void ReadAll(int loop)
    {
        // Both queues in turn, so that neither starves the other.
        while (TryRun(_ordered[loop], loop) | TryRun(_waiting, loop))
        {
        }
    }

    private bool TryRun(ConcurrentQueue<Read> queue, int loop)
    {
        if (!queue.TryDequeue(out Read? read))
            return false;

        _running[loop] = read;
        read.Run();
        _running[loop] = null;
        return true;
    }

    private abstract class Read
    {
        public abstract void Run();

        public abstract void Refuse();

        public abstract bool AbandonIfSeen();
    }

    private sealed class Read<T>(Func<T> read, Action? discard) : Read
    {
        private readonly TaskCompletionSource<T> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _wasSeen;

        public Task<T> Task => _done.Task;

        public override void Run()
        {
            try
            {
                if (!_done.TrySetResult(read()))
                    discard?.Invoke();
            }
            catch (Exception failure)
            {
                discard?.Invoke();
                _done.TrySetException(failure);
            }
        }

        public override void Refuse() => _done.TrySetCanceled();

        public override bool AbandonIfSeen() => discard is not null && Interlocked.Exchange(ref _wasSeen, true)
            && _done.TrySetException(new TimeoutException("The disk is hung."));
    }
}
