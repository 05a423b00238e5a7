using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// A compaction thread, which runs one throttled pass at a time. States: idle → fetching a clean point → compacting a
/// log → idle. On a full disk, it suspends a pass between two segments to compact the coordinators' logs.
/// </summary>
internal sealed class CompactionLane : IDisposable
{
    /// <summary>
    /// The minimum bytes charged to the throttle for a step, which opens files even if it reads nothing.
    /// </summary>
    private const long LeastCost = 4 << 10;

    private readonly CompactionTargets _targets;
    private readonly CompactionTargets _coordinators;
    private readonly CompactionRecord _record;
    private readonly LaneServices _services;
    private readonly ILogger _log;
    private readonly TimeSpan _interval;
    private readonly CompactionSchedule _schedule;
    private readonly CompactionBacklog _backlog;
    private readonly bool _measuresBacklog;
    private readonly bool _isOnlyLane;
    private readonly SteppedLoop _loop;
    private readonly CancellationTokenSource _ended = new();

    private long _measuredAt;
    private volatile Task<LogIndex>? _asked;
    private Replica? _chosen;
    private CompactionPass? _pass;
    private long _begun;
    private (CompactionPass Pass, long Begun)? _suspended;

    /// <summary>Whether the pass is of an ordinary log, and has advanced since it began or resumed.</summary>
    private bool _maySuspend;

    public CompactionLane(
        int number,
        CompactionTargets targets,
        CompactionSchedule schedule,
        CompactionBacklog backlog,
        ReplicaHostOptions options,
        IScheduler scheduler,
        LaneServices services,
        ILogger log)
    {
        (_targets, _schedule, _backlog, _interval) = (targets, schedule, backlog, options.CompactionInterval);
        _coordinators = targets.OfCoordinators();
        _isOnlyLane = options.CompactionThreads == 1;
        _record = services.Metrics.Compaction;
        _services = services;
        _log = log;
        _measuresBacklog = number == 0;
        _measuredAt = services.Time.GetTimestamp();
        _loop = new SteppedLoop($"compaction-{number}", scheduler, services.Time, Step, services.Fatal);
    }

    public void Start() => _loop.SignalAfter(_interval);

    /// <summary>Any thread.</summary>
    public void Wake() => _loop.Signal();

    public void Dispose()
    {
        _ended.Cancel();
        _loop.Dispose();
    }

    /// <summary>Returns the delay until the next step; infinite while the loop waits for a signal.</summary>
    private TimeSpan Step()
    {
        if (_measuresBacklog && _services.Time.GetElapsedTime(_measuredAt) >= _interval)
        {
            _measuredAt = _services.Time.GetTimestamp();
            _backlog.Update(_targets.AllDue());
        }

        if (_pass is { } pass)
        {
            TimeSpan delay = pass.IsWaiting ? Timeout.InfiniteTimeSpan : _schedule.ThrottleDelay;
            if (delay == TimeSpan.Zero && !TrySuspend(pass))
                Advance(pass);
            return delay;
        }

        if (_asked is not { } asked)
            return Choose();
        if (!asked.IsCompleted)
            return Timeout.InfiniteTimeSpan;
        Begin(asked);
        if (_pass is null)
            Release(hasFailed: false);
        return TimeSpan.Zero;
    }

    private bool TrySuspend(CompactionPass pass)
    {
        if (!_maySuspend || !pass.Work.IsBetweenSegments || !TryChooseCoordinator(suspendsPass: true))
            return false;
        (_suspended, _pass, _maySuspend) = ((pass, _begun), null, false);
        return true;
    }

    private bool TryChooseCoordinator(bool suspendsPass)
    {
        if (!_services.Reserve.IsShort)
            return false;
        Replica? due = null;
        _schedule.TryAssignCoordinator(
            suspendsPass, () => _coordinators.PrepareIdleLogs(),
            skipped => (due = _coordinators.Dirtiest(skipped))?.Id);
        if (due is null)
            return false;
        _chosen = due;
        _ = AskAsync(due);
        return true;
    }

    private TimeSpan Choose()
    {
        if (TryChooseCoordinator(suspendsPass: _suspended is not null))
            return TimeSpan.Zero;
        if (_suspended is var (pass, begun))
        {
            (_chosen, _pass, _begun, _suspended) = (pass.Replica, pass, begun, null);
            return TimeSpan.Zero;
        }

        PartitionId? assigned = _schedule.TryAssign(
            _isOnlyLane ? 1 : _targets.MaxPasses, _services.Reserve.IsShort, _targets.PrepareIdleLogs,
            skipped => (_chosen = _targets.Dirtiest(skipped))?.Id, out TimeSpan delay);
        if (assigned is not null)
            _ = AskAsync(_chosen!);

        // Nothing reports that disk space was freed.
        return delay == Timeout.InfiniteTimeSpan ? _interval : delay;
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
        _maySuspend = !pass.Replica.Log.IsCoordinator;
        try
        {
            if (!pass.TryStep(out CompactionStep step))
            {
                End(pass);
                return;
            }

            _record.Count(step);
            _schedule.Spent(Math.Max(step.BytesRead + step.BytesWritten, LeastCost));
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            _log.CompactionFailed(pass.Replica.Id, failure.Message);
            _record.Ended(failed: true);
            Leave(pass, hasFailed: true);
        }
        catch (Exception failure) when (pass.Replica.CanIsolate(failure))
        {
            pass.Replica.Fail(failure);
            _record.Ended(failed: true);
            if (_pass is not null)
                Leave(pass);
        }
    }

    private void End(CompactionPass pass)
    {
        if (pass.Work.IsStuck)
            _log.CompactionIsStuck(pass.Replica.Id, pass.Work.MappedTo);
        TimeSpan took = _services.Time.GetElapsedTime(_begun);
        _log.Compacted(pass.Replica.Id, pass.Work.MappedTo, pass.BytesRead, pass.BytesWritten, took);
        _record.Ended(failed: pass.Work.IsStuck);
        if (pass.Policy is { } policy)
        {
            _backlog.Compacted(pass.Replica.Id, pass.Work.MappedTo);
            pass.Replica.TombstonesExpireAt = policy.NextExpiry;
        }

        Leave(pass, hasFailed: pass.Work.IsStuck);
    }

    private void Leave(CompactionPass pass, bool hasFailed = false)
    {
        (_pass, _maySuspend) = (null, false);
        try
        {
            pass.Dispose();
        }
        finally
        {
            Release(hasFailed);
        }
    }

    private void Release(bool hasFailed)
    {
        _schedule.Release(_chosen!.Id, hasFailed);
        _chosen = null;
    }
}
