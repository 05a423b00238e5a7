using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Verifies the flushed data and the checkpoint of every local log, one at a time and throttled, so that corruption is
/// found while other replicas can still repair it. All groups share one loop and one timer, and only a corrupt group is
/// notified. Votes are small and held in memory, so each pass simply rewrites them.
/// </summary>
/// <remarks>
/// The first pass starts soon after the process does, and each later one an interval after the start of the previous
/// one. The position is not persisted. Instead each process starts at a random log, so that frequent restarts do not
/// always leave the same logs unchecked.
/// </remarks>
internal sealed class ScrubLane : IDisposable
{
    private const long StepBytes = 1 << 20;

    /// <summary>The minimum bytes charged to the throttle for a step: even an empty log opens a file.</summary>
    private const long LeastCost = 4 << 10;

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMinutes(1);

    private readonly ScrubTargets _targets;
    private readonly VoteJournal _votes;
    private readonly ScrubRecord _record;
    private readonly LaneServices _services;
    private readonly ILogger _log;
    private readonly TimeSpan _interval;
    private readonly ByteThrottle _pace;
    private readonly SteppedLoop _loop;
    private long _begun;
    private TimeSpan _rest;
    private Queue<PartitionId>? _left;
    private Replica? _current;
    private ScrubPlace _place = new();

    public ScrubLane(
        ScrubTargets targets,
        VoteJournal votes,
        ReplicaHostOptions options,
        IScheduler scheduler,
        LaneServices services,
        ILogger log)
    {
        _targets = targets;
        _votes = votes;
        _record = services.Metrics.Scrub;
        _services = services;
        _log = log;
        _interval = options.ScrubInterval;
        _pace = new ByteThrottle(options.ScrubBytesPerSecond, services.Time);
        _begun = services.Time.GetTimestamp();
        _rest = _interval < FirstDelay ? _interval : FirstDelay;
        _loop = new SteppedLoop("scrub", scheduler, services.Time, StepIfDue, services.Fatal);
        _loop.SignalAfter(_rest);
    }

    /// <summary>Sets the throttle. Any thread.</summary>
    public void Pace(long bytesPerSecond) => _pace.BytesPerSecond = bytesPerSecond;

    public void Dispose() => _loop.Dispose();

    private TimeSpan StepIfDue()
    {
        TimeSpan wait = Due();
        if (wait == TimeSpan.Zero)
            Step();
        return wait;
    }

    private TimeSpan Due()
    {
        if (_left is not null)
            return _pace.Wait;
        TimeSpan left = _rest - _services.Time.GetElapsedTime(_begun);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private void Step()
    {
        if (_left is null)
        {
            _begun = _services.Time.GetTimestamp();
            _left = _targets.All();
            _record.Begin();
        }
        else if (_current is null)
        {
            Next();
        }
        else
        {
            Scrub(_current);
        }
    }

    private void Next()
    {
        if (!_left!.TryDequeue(out PartitionId id))
        {
            End();
            return;
        }

        _current = _targets.Find(id);
        _place = new ScrubPlace();
    }

    private void Scrub(Replica replica)
    {
        try
        {
            ScrubStep step = replica.Log.Scrub(_place, StepBytes);
            _pace.Spent(Math.Max(step.Bytes, LeastCost));
            _record.Count(step);
            if (step.Damage is { } damage)
                _log.ScrubMetDamage(replica.Id, damage);
            if (!_place.IsAtEnd)
                return;

            _current = null;
            if (!replica.Log.IsCheckpointWhole())
                replica.RenewCheckpoint();
        }
        catch (StorageException failure)
        {
            _log.ScrubFailed(replica.Id, failure.Message);
            _current = null;
        }
        catch (Exception failure) when (replica.CanIsolate(failure))
        {
            replica.Fail(failure);
            _current = null;
        }
    }

    private void End()
    {
        RenewVotes();
        TimeSpan took = _services.Time.GetElapsedTime(_begun);
        _record.End(_services.Time.GetUtcNow());
        if (took > _interval)
            _log.ScrubIsSlow(took, _interval);
        _log.Scrubbed(_record.PassBytes, took, _record.PassDamaged);
        _rest = _interval;
        _left = null;
    }

    private void RenewVotes()
    {
        try
        {
            _votes.Renew();
        }
        catch (StorageFullException)
        {
            // The votes stay in their current file, and the next pass retries.
        }
    }
}
