using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The work of a write lane other than appends, such as opening and closing logs. Jobs run one at a time and in order,
/// each on the thread that it is meant for. Thread-safe.
/// </summary>
internal sealed class LaneJobs(TimeProvider time)
{
    private const int MaxJobsPerTurn = 128;

    private static readonly TimeSpan MinTurn = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly Queue<Job> _jobs = new();
    private Exception? _failure;

    /// <summary>Whether the next job is for the bulk thread; null if there is none.</summary>
    public bool? IsNextForBulk
    {
        get
        {
            lock (_gate)
                return _jobs.TryPeek(out Job next) ? next.IsForBulk : null;
        }
    }

    public Task<T> Add<T>(Func<T> job, bool isForBulk)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_failure is { } failure)
                return Task.FromException<T>(failure);

            _jobs.Enqueue(new Job(() => Complete(job, done), refused => done.TrySetException(refused), isForBulk));
        }

        return done.Task;
    }

    /// <summary>Runs the leading jobs that are meant for this thread, for one turn.</summary>
    /// <param name="share">While writes wait, the turn ends after this time, so that neither starves the other.</param>
    public void Run(bool isBulk, TimeSpan share, Func<bool> areWritesWaiting)
    {
        long begun = time.GetTimestamp();
        for (int i = 0; i < MaxJobsPerTurn; i++)
        {
            Job job;
            lock (_gate)
            {
                if (!_jobs.TryPeek(out job) || job.IsForBulk != isBulk)
                    return;
                _jobs.Dequeue();
            }

            job.Run();
            TimeSpan elapsed = time.GetElapsedTime(begun);
            if (elapsed >= MinTurn && elapsed >= share && areWritesWaiting())
                return;
        }
    }

    /// <summary>Fails all jobs, now and from now on.</summary>
    public void Refuse(Exception failure)
    {
        lock (_gate)
        {
            _failure ??= failure;
            while (_jobs.TryDequeue(out Job job))
                job.Refuse(failure);
        }
    }

    private static void Complete<T>(Func<T> job, TaskCompletionSource<T> done)
    {
        try
        {
            done.TrySetResult(job());
        }
        catch (FlushFailedException failure)
        {
            done.TrySetException(failure);
            throw;
        }
        catch (Exception failure)
        {
            done.TrySetException(failure);
        }
    }

    private readonly record struct Job(Action Run, Action<Exception> Refuse, bool IsForBulk);
}
