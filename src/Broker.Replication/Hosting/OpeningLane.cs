using Broker.Storage;

namespace Broker.Replication;

/// <summary>A thread that opens logs while the broker starts, which leaves the write lanes to appends.</summary>
internal sealed class OpeningLane : IDisposable
{
    private readonly LaneJobs _jobs;
    private readonly Action<Exception> _fatal;
    private readonly ILoop _loop;

    public OpeningLane(int number, IScheduler scheduler, TimeProvider time, Action<Exception> fatal)
    {
        (_jobs, _fatal) = (new LaneJobs(time), fatal);
        _loop = scheduler.CreateLoop($"open-{number}", LoopKind.Disk, Round);
    }

    /// <summary>Any thread. Jobs run in order, and all fail after a failed flush.</summary>
    public Task<T> RunAsync<T>(Func<T> job)
    {
        Task<T> done = _jobs.Add(job, isForBulk: false);
        _loop.Signal();
        return done;
    }

    public void Dispose() => _loop.Dispose();

    private void Round()
    {
        try
        {
            _jobs.Run(isBulk: false, TimeSpan.MaxValue, static () => false);
            if (_jobs.IsNextForBulk is not null)
                _loop.Signal();
        }
        catch (FlushFailedException failure)
        {
            _fatal(failure);
            _jobs.Refuse(failure);
        }
    }
}
