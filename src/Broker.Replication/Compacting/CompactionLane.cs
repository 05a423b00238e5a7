using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Compacts this broker's logs, independently of the other replicas: one throttled pass at a time, the dirtiest log
/// first. All groups share one loop and one timer. States: idle → fetching a clean point → compacting a log → fetching
/// the next log's clean point, or idle if no log is due.
/// </summary>
internal sealed class CompactionLane : IDisposable
{
    /// <summary>
    /// The minimum bytes charged to the throttle for a step, which opens files even if it reads nothing.
    /// </summary>
    private const long LeastCost = 4 << 10;

    private readonly CompactionTargets _targets;
    private readonly CompactionRecord _record;
    private readonly LaneServices _services;
    private readonly ILogger _log;
    private readonly TimeSpan _interval;
    private readonly TimeSpan _shortInterval;
    private readonly ByteThrottle _pace;
    private readonly SteppedLoop _loop;
    private readonly CancellationTokenSource _ended = new();

    /// <summary>The logs that were compacted or skipped since the lane was last idle.</summary>
    private readonly SortedSet<PartitionId> _done = [];

    private long _restedAt;
    private bool _rests = true;
    private bool _trimsSoon;
    private bool _hasFailed;
    private volatile Task<LogIndex>? _asked;
    private Replica? _chosen;
    private CompactionPass? _pass;
    private long _begun;

    public CompactionLane(
        CompactionTargets targets, ReplicaHostOptions options, IScheduler scheduler, LaneServices services, ILogger log)
    {
        _targets = targets;
        _record = services.Metrics.Compaction;
        _services = services;
        _log = log;
        _interval = options.CompactionInterval;
        _shortInterval = _interval < options.FullDiskRetry ? _interval : options.FullDiskRetry;
        _pace = new ByteThrottle(options.CompactionBytesPerSecond, services.Time);
        _restedAt = services.Time.GetTimestamp();
        _loop = new SteppedLoop("compaction", scheduler, services.Time, StepIfDue, services.Fatal);
        _loop.SignalAfter(_interval);
    }

    /// <summary>Sets the throttle. Any thread.</summary>
    public void Pace(long bytesPerSecond) => _pace.BytesPerSecond = bytesPerSecond;

    /// <summary>Any thread. The disk has filled up, which shortens the current idle interval.</summary>
    public void Wake() => _loop.Signal();

    public void Dispose()
    {
        _ended.Cancel();
        _loop.Dispose();
    }

    private TimeSpan StepIfDue()
    {
        TimeSpan wait = Due();
        if (wait == TimeSpan.Zero)
            Step();
        return wait;
    }

    /// <summary>The delay until the next step; infinite while the loop waits for a signal.</summary>
    private TimeSpan Due()
    {
        if (_pass is { } pass)
            return pass.IsWaiting ? Timeout.InfiniteTimeSpan : _pace.Wait;
        if (_asked is { } asked)
            return asked.IsCompleted ? TimeSpan.Zero : Timeout.InfiniteTimeSpan;
        if (!_rests)
            return TimeSpan.Zero;
        bool isUrgent = (_trimsSoon || _services.Reserve.IsShort) && !_hasFailed;
        TimeSpan left = (isUrgent ? _shortInterval : _interval) - _services.Time.GetElapsedTime(_restedAt);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private void Step()
    {
        if (_pass is { } pass)
            Advance(pass);
        else if (_asked is { } asked)
            Begin(asked);
        else
            Choose();
    }

    private void Choose()
    {
        if (_rests)
            (_trimsSoon, _hasFailed) = (_targets.PrepareIdleLogs(), false);
        _rests = false;
        _chosen = _targets.Dirtiest(_done);
        if (_chosen is { } chosen)
        {
            _done.Add(chosen.Id);
            _ = AskAsync(chosen);
            return;
        }

        _done.Clear();
        _rests = true;
        _restedAt = _services.Time.GetTimestamp();
    }

    private async Task AskAsync(Replica replica)
    {
        Task<LogIndex> asked = _targets.CleanPointOfAsync(replica, _ended.Token);
        _asked = asked;
        try
        {
            await asked;
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
            return;
        }

        _loop.Signal();
    }

    private void Begin(Task<LogIndex> asked)
    {
        _asked = null;
        if (!asked.IsCompletedSuccessfully)
            return;
        _begun = _services.Time.GetTimestamp();
        _chosen!.Owner.Guard(
            (owner, point) => _pass = _targets.Begin(owner.Replica, point, _loop.Signal), asked.Result);
    }

    private void Advance(CompactionPass pass)
    {
        try
        {
            if (!pass.TryStep(out CompactionStep step))
            {
                End(pass);
                return;
            }

            _record.Count(step);
            _pace.Spent(Math.Max(step.BytesRead + step.BytesWritten, LeastCost));
            if (step.BytesWritten > 0 && !TryTakeSpace(pass, step.BytesWritten))
                throw new StorageFullException("not enough disk space for the compacted segment");
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            _log.CompactionFailed(pass.Replica.Id, failure.Message);
            _record.Ended(failed: true);
            _hasFailed = true;
            Leave(pass);
        }
        catch (Exception failure) when (pass.Replica.CanIsolate(failure))
        {
            pass.Replica.Fail(failure);
            _record.Ended(failed: true);
            if (_pass is not null)
                Leave(pass);
        }
    }

    private bool TryTakeSpace(CompactionPass pass, long bytes) => pass.IsTrim || pass.Replica.Log.IsCoordinator
        ? _services.Reserve.TryTakeForProgress(bytes, freesSpace: true)
        : _services.Reserve.TryTake(bytes, fromReserve: false);

    private void End(CompactionPass pass)
    {
        if (pass.Work.IsStuck)
            _log.CompactionIsStuck(pass.Replica.Id, pass.Work.MappedTo);
        TimeSpan took = _services.Time.GetElapsedTime(_begun);
        _log.Compacted(pass.Replica.Id, pass.Work.MappedTo, pass.BytesRead, pass.BytesWritten, took);
        _record.Ended(failed: pass.Work.IsStuck);
        Leave(pass);
    }

    private void Leave(CompactionPass pass)
    {
        _pass = null;
        pass.Dispose();
    }
}
