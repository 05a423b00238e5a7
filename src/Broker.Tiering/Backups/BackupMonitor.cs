using Broker.Server.Configuration;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Backups;

/// <summary>Reports backups in the log, in health and in metrics. Only the metadata leader reports the age.</summary>
internal sealed partial class BackupMonitor(
    BackupOptions options, Func<bool> isLeader, TimeProvider time, ILogger logger)
{
    /// <summary>Covers a start or a failover.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private volatile Sighting _latest = new(DateTimeOffset.UnixEpoch, time.GetTimestamp(), TimeSpan.Zero);
    private long _points;
    private long _failures;
    private long _uploaded;
    private volatile string? _failure;
    private volatile string? _sweepFailure;
    private volatile string? _carried;
    private bool _hasWarned;

    /// <summary>The time of this cluster's latest point; the Unix epoch if none is known.</summary>
    public DateTimeOffset Latest => _latest.Time;

    public string? Failure => _failure ?? _carried;

    // By the monotonic clock: after a clock is set back, the latest point can be dated in the future.
    private TimeSpan Age => _latest.AgeAt(time);

    private bool IsOverdue => isLeader() && Age > options.Interval + Grace;

    public void Register(HealthConditions health, BrokerMeter meter)
    {
        health.Add(
            "backup_overdue", Severity.Warning,
            () => !IsOverdue ? (isLeader() ? _carried : null)
                : $"No backup point for {(long)Age.TotalSeconds} s. "
                    + (_failure ?? "The upload is slow. Check the store, or raise backup.interval.ms."),
            Affected.MentionedTopics);
        health.AddOwn("backup_cleanup_failing", Severity.Note, () => isLeader() && _sweepFailure is { } failure
            ? $"Old backup points cannot be deleted, so the bucket grows. {failure}"
            : null);
        meter.Gauges(
            "broker.backup.age", "s", "The age of the latest backup point; only on the metadata leader.",
            () => isLeader() ? [meter.Measure((long)Age.TotalSeconds)] : []);
        meter.Counter("broker.backup.points", "Backup points written.", () => Volatile.Read(ref _points));
        meter.Counter("broker.backup.failures", "Failed attempts at a point.", () => Volatile.Read(ref _failures));
        meter.Counters(
            "broker.backup.uploaded", "By", "Bytes uploaded for backups.",
            () => [meter.Measure(Volatile.Read(ref _uploaded))]);
    }

    public void Learn(DateTimeOffset latest)
    {
        // Peers and the store have the time in milliseconds.
        latest = DateTimeOffset.FromUnixTimeMilliseconds(latest.ToUnixTimeMilliseconds());
        if (latest == Latest || latest == DateTimeOffset.UnixEpoch)
            return;

        TimeSpan age = time.GetUtcNow() - latest;
        _latest = new Sighting(latest, time.GetTimestamp(), age > TimeSpan.Zero ? age : TimeSpan.Zero);
    }

    public void Uploaded(long bytes) => Interlocked.Add(ref _uploaded, bytes);

    /// <param name="absence">Why a broker took no part, if that is known.</param>
    public void Succeeded(BackupPoint point, string? absence)
    {
        Learn(point.Time);
        string? carried = point.IsComplete
            ? null
            : DescribeGaps(point) + (absence ?? "Restore the brokers, or delete the topics.");
        if (carried is not null && _carried is null)
            LogCarried(logger, carried);
        _carried = carried;
        bool isFirst = Interlocked.Increment(ref _points) == 1;
        LogWritten(logger, isFirst || _hasWarned ? LogLevel.Information : LogLevel.Debug, point.Number);
        (_failure, _hasWarned) = (null, false);
    }

    // Elections and new topics fail single attempts, which is normal.
    public void Failed(string reason)
    {
        Interlocked.Increment(ref _failures);
        _failure = reason;
        bool warns = IsOverdue && !_hasWarned;
        _hasWarned |= warns;
        LogFailed(logger, warns ? LogLevel.Warning : LogLevel.Debug, reason);
    }

    /// <summary>Another broker leads, and reports its own points.</summary>
    public void Follow() => _carried = null;

    public void Swept(string? failure) => _sweepFailure = failure;

    private static string DescribeGaps(BackupPoint point)
    {
        string risk = point.IsUnproven
            ? "Partitions have no leader, so the latest backup point may hold a part of a transaction or lack schemas. "
            : "";
        return point.Carried.IsEmpty
            ? risk
            : $"No backup of {CarriedCuts.Describe(point.DecodeImage(), point.Carried.Keys)} since "
                + $"{point.Carried.Values.Min():u}, for lack of a leader. All other partitions are backed up. {risk}";
    }

    [LoggerMessage(EventId = 4600, Message = "Wrote backup point {Number}")]
    private static partial void LogWritten(ILogger log, LogLevel level, long number);

    [LoggerMessage(EventId = 4601, Message = "Cannot write a backup point, retrying. {Reason}")]
    private static partial void LogFailed(ILogger log, LogLevel level, string reason);

    [LoggerMessage(4603, LogLevel.Warning, "The backup point is partial. {Reason}")]
    private static partial void LogCarried(ILogger log, string reason);

    /// <summary>A point's time, and its age at the timestamp when this broker learned of it.</summary>
    private sealed record Sighting(DateTimeOffset Time, long Timestamp, TimeSpan Age)
    {
        public TimeSpan AgeAt(TimeProvider clock) => Age + clock.GetElapsedTime(Timestamp);
    }
}
