using Broker.Model;
using Broker.Server.Health;
using Broker.Server.Security;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Discarding;

/// <summary>
/// The one record of what this broker discards, from which the log, the metrics and health derive. The first deletion
/// of a subject by a rule is logged at once, and later ones as one sum per <see cref="Window"/>. Thread-safe.
/// </summary>
internal sealed partial class DiscardLog(TimeProvider time, ILogger logger)
{
    public const string Category = "Broker.Deletions";

    /// <summary>Beyond it, further queues share one window per reason, and other subjects have none.</summary>
    internal const int MaxWindows = 4_096;

    internal static readonly TimeSpan Window = TimeSpan.FromMinutes(1);
    internal static readonly TimeSpan WarningTime = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<DiscardReason, long> _totals = [];

    // Both have the same causes. A count is what has not been logged yet.
    private readonly Dictionary<Cause, (long Count, Offset? Before)> _unlogged = [];
    private readonly Queue<(Cause Cause, long Since)> _windows = new();

    /// <summary>When each resource last had a loss. Beyond <see cref="MaxWindows"/>, the resource is null.</summary>
    private readonly Dictionary<(Affected? Resource, DiscardReason Reason), long> _losses = [];

    /// <summary>The losses within the <see cref="WarningTime"/>, the latest first.</summary>
    public (Affected? Resource, DiscardReason Reason)[] RecentLosses()
    {
        lock (_gate)
            return [.. _losses.OrderByDescending(each => each.Value).Select(each => each.Key)];
    }

    public long TotalOf(DiscardReason reason)
    {
        lock (_gate)
            return _totals.GetValueOrDefault(reason);
    }

    /// <param name="subject">A partition's name, or whatever else held the data.</param>
    /// <param name="rule">The rule's name, value and source.</param>
    /// <param name="before">The new log start offset, if the deletion has moved it.</param>
    /// <param name="lostBy">The queue, topic or group that health names, if no rule asked for the deletion.</param>
    public void Add(
        string subject, DiscardReason reason, long count, string rule, Offset? before = null, Affected[]? lostBy = null)
    {
        if (count <= 0)
            return;

        var cause = new Cause(subject, reason, rule, IsLoss: lostBy is not null);
        lock (_gate)
        {
            _totals[reason] = _totals.GetValueOrDefault(reason) + count;
            foreach (Affected resource in lostBy ?? [])
            {
                bool fits = _losses.Count < MaxWindows || _losses.ContainsKey((resource, reason));
                _losses[(fits ? resource : null, reason)] = time.GetTimestamp();
            }

            bool isFull = _windows.Count >= MaxWindows;
            if (isFull && reason.IsPerJob && !_unlogged.ContainsKey(cause))
                cause = cause with { Subject = "other queues", Rule = "their own rules" };
            if (_unlogged.TryGetValue(cause, out var earlier))
            {
                _unlogged[cause] = (earlier.Count + count, before);
                return;
            }

            Write(cause, count, before);
            if (!isFull || reason.IsPerJob)
                BeginWindow(cause);
        }
    }

    /// <summary>Adds messages that a queue has lost, although no rule asked for that.</summary>
    public void AddLoss(string queue, DiscardReason reason, long count, string cause) =>
        Add(AuditLog.Escape(queue), reason, count, cause, lostBy: [new(Affected.Queue, queue)]);

    /// <summary>Call it periodically.</summary>
    public void FlushDue()
    {
        lock (_gate)
        {
            foreach ((var loss, long at) in _losses)
            {
                if (time.GetElapsedTime(at) >= WarningTime)
                    _losses.Remove(loss);
            }

            while (_windows.TryPeek(out var oldest) && time.GetElapsedTime(oldest.Since) >= Window)
            {
                if (EndOldestWindow())
                    BeginWindow(oldest.Cause);
            }
        }
    }

    public void Flush()
    {
        lock (_gate)
        {
            while (_windows.Count > 0)
                EndOldestWindow();
        }
    }

    private void BeginWindow(Cause cause)
    {
        _unlogged[cause] = default;
        _windows.Enqueue((cause, time.GetTimestamp()));
    }

    /// <summary>Returns whether it had anything to log.</summary>
    private bool EndOldestWindow()
    {
        Cause cause = _windows.Dequeue().Cause;
        if (_unlogged.Remove(cause, out var sum) && sum.Count > 0)
            Write(cause, sum.Count, sum.Before);
        return sum.Count > 0;
    }

    private void Write(Cause cause, long count, Offset? before)
    {
        (string subject, DiscardReason reason, string rule, bool isLoss) = cause;
        LogLevel level = isLoss ? LogLevel.Warning : LogLevel.Information;
        if (before is { } start)
            LogTruncated(logger, subject, count, reason.Items, start.Value, reason.Name, rule);
        else
            LogDeleted(logger, level, subject, count, reason.Items, reason.Name, rule);
    }

    [LoggerMessage(EventId = 2950, Message = "{Subject}: deleted {Count} {Items}, reason {Reason}: {Rule}")]
    private static partial void LogDeleted(
        ILogger logger, LogLevel level, string subject, long count, string items, string reason, string rule);

    [LoggerMessage(2951, LogLevel.Information,
        "{Subject}: deleted {Count} {Items} before offset {Offset}, reason {Reason}: {Rule}")]
    private static partial void LogTruncated(
        ILogger logger, string subject, long count, string items, long offset, string reason, string rule);

    private sealed record Cause(string Subject, DiscardReason Reason, string Rule, bool IsLoss);
}
