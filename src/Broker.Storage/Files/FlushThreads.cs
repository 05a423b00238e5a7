namespace Broker.Storage;

/// <summary>
/// Flushes several files in parallel, because a disk serves queued flushes together. The calling thread takes part.
/// Handles one list at a time, and starts its threads on first use.
/// </summary>
internal sealed class FlushThreads : IDisposable
{
    private readonly Lock _turn = new();
    private readonly Permits _wake = new();
    private readonly Permits _finished = new();
    private readonly int _count;
    private Thread[] _threads = [];
    private IReadOnlyList<IFile> _files = [];
    private int _next;
    private Exception? _failure;
    private volatile bool _stopping;

    public FlushThreads(int count) => _count = count;

    /// <summary>Returns false, and flushes nothing, while the threads work for another caller.</summary>
    public bool TryFlush(IReadOnlyList<IFile> files)
    {
        if (!_turn.TryEnter())
            return false;

        try
        {
            if (_stopping)
                return false;

            int workers = Math.Min(_count, files.Count - 1);
            EnsureStarted();
            _files = files;
            _next = 0;
            _failure = null;
            _wake.Release(workers);
            FlushSome();
            for (int i = 0; i < workers; i++)
                _finished.Wait();
            _files = [];
            if (_failure is FlushFailedException failure)
                throw new FlushFailedException(failure.Message, failure);
            if (_failure is not null)
                throw new StorageException(_failure.Message, _failure);
            return true;
        }
        finally
        {
            _turn.Exit();
        }
    }

    public void Dispose()
    {
        // A flush in flight would otherwise wait for ever for threads that have ended.
        lock (_turn)
            _stopping = true;
        _wake.Release(_threads.Length);
        foreach (Thread thread in _threads)
            thread.Join();
    }

    private void EnsureStarted()
    {
        if (_threads.Length > 0)
            return;
        _threads = new Thread[_count];
        for (int i = 0; i < _count; i++)
        {
            _threads[i] = new Thread(Run) { IsBackground = true, Name = $"flush-{i}" };
            _threads[i].Start();
        }
    }

    private void Run()
    {
        while (true)
        {
            _wake.Wait();
            if (_stopping)
                return;
            FlushSome();
            _finished.Release(1);
        }
    }

    private void FlushSome()
    {
        try
        {
            int index;
            while ((index = Interlocked.Increment(ref _next) - 1) < _files.Count)
                _files[index].Flush();
        }
        catch (Exception failure)
        {
            Interlocked.CompareExchange(ref _failure, failure, null);
        }
    }

    /// <summary>A semaphore that does not spin, because a flush always outlasts the spinning.</summary>
    private sealed class Permits
    {
        private readonly object _gate = new();
        private int _count;

        public void Release(int count)
        {
            lock (_gate)
            {
                _count += count;
                for (int i = 0; i < count; i++)
                    Monitor.Pulse(_gate);
            }
        }

        public void Wait()
        {
            lock (_gate)
            {
                while (_count == 0)
                    Monitor.Wait(_gate);
                _count--;
            }
        }
    }
}
