using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Discarding;

/// <summary>
/// Counts and logs what this broker deletes. The first deletion of a subject by a rule is logged at once, and later
/// ones as one sum per <see cref="Window"/>. Thread-safe.
/// </summary>
internal sealed partial class DiscardLog(TimeProvider time, ILogger logger)
{
    public const string Category = "Broker.Deletions";

    /// <summary>Beyond it, further queues share one window per reason, and other subjects have none.</summary>
    internal const int MaxWindows = 4_096;

    internal static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<DiscardReason, long> _totals = [];

    // Both have the same causes. A count is what has not been logged yet.
    private readonly Dictionary<Cause, (long Count, Offset? Before)> _unlogged = [];
    private readonly Queue<(Cause Cause, long Since)> _windows = new();

    public long TotalOf(DiscardReason reason)
    {
        lock (_gate)
            return _totals.GetValueOrDefault(reason);
    }

    /// <param name="subject">A partition's name, or whatever else held the data.</param>
    /// <param name="rule">The rule's name, value and source.</param>
    /// <param name="before">The new log start offset, if the deletion has moved it.</param>
    public void Add(string subject, DiscardReason reason, long count, string rule, Offset? before = null)
    {
        if (count <= 0)
            return;

        var cause = new Cause(subject, reason, rule);
        lock (_gate)
        {
            _totals[reason] = _totals.GetValueOrDefault(reason) + count;
            bool isFull = _windows.Count >= MaxWindows;
            if (isFull && reason.IsPerJob && !_unlogged.ContainsKey(cause))
                cause = new Cause("other queues", reason, "their own rules");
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

    /// <summary>Call it periodically.</summary>
    public void FlushDue()
    {
        lock (_gate)
        {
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
        if (before is { } start)
            LogTruncated(logger, cause.Subject, count, cause.Reason.Items, start.Value, cause.Reason.Name, cause.Rule);
        else
            LogDeleted(logger, cause.Subject, count, cause.Reason.Items, cause.Reason.Name, cause.Rule);
    }

    [LoggerMessage(2950, LogLevel.Information, "{Subject}: deleted {Count} {Items}, reason {Reason}: {Rule}")]
    private static partial void LogDeleted(
        ILogger logger, string subject, long count, string items, string reason, string rule);

    [LoggerMessage(2951, LogLevel.Information,
        "{Subject}: deleted {Count} {Items} before offset {Offset}, reason {Reason}: {Rule}")]
    private static partial void LogTruncated(
        ILogger logger, string subject, long count, string items, long offset, string reason, string rule);

    private sealed record Cause(string Subject, DiscardReason Reason, string Rule);
}
