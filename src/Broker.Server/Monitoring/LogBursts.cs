using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>
/// Summarizes events that hit many partitions at once, such as elections or a full disk. Events that report lost or
/// corrupt data are never summarized. Thread-safe.
/// </summary>
internal sealed partial class LogBursts(TimeProvider time)
{
    internal const int LinesPerWindow = 10;
    internal static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    /// <summary>For failures that recur while their cause lasts.</summary>
    internal static readonly TimeSpan FailureWindow = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<(ILogger Logger, string Action), Burst> _bursts = [];

    /// <summary>Counts a partition's event. Returns true if a summary will cover it.</summary>
    public bool Absorbs(ILogger logger, EventId id, LogLevel level)
    {
        string? failure = FailureOf(id);
        if ((failure ?? ActionOf(id)) is not { } action)
            return false;
        lock (_gate)
        {
            if (!_bursts.TryGetValue((logger, action), out Burst? burst))
            {
                ITimer timer = time.CreateTimer(
                    _ => End(logger, action), null, failure is null ? Window : FailureWindow, Timeout.InfiniteTimeSpan);
                _bursts.Add((logger, action), burst = new Burst(level, timer));
            }

            return ++burst.Count > LinesPerWindow;
        }
    }

    /// <summary>Logs the pending summaries and ends their windows.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            foreach ((ILogger logger, string action) in _bursts.Keys.ToArray())
                End(logger, action);
        }
    }

    private static string? ActionOf(EventId id) => id.Id switch
    {
        1001 => "Loaded the logs",
        2208 => "Restored the preferred leader",
        3101 => "Elected leader",
        3102 => "Lost leadership",
        3103 => "Replayed the logs",
        2212 or 3113 => "Deleted the local replicas",
        4501 => "Began the uploads",
        _ => null,
    };

    private static string? FailureOf(EventId id) => id.Id switch
    {
        2202 => "Failed to start the replicas",
        2205 => "Failed to delete the replicas",
        3106 => "Ran out of disk space for the writes",
        3107 => "Resumed the writes",
        3111 or 3126 => "Failed to read for the followers",
        3115 => "Failed to write the checkpoints",
        3117 => "Failed to store the snapshots",
        3119 => "Failed to scrub the logs",
        3125 => "A storage failure stopped the writes",
        3128 => "Failed to compact the logs",
        4500 => "Failed to upload, confirm or delete the remote objects",
        4503 => "Uploaded the missing remote objects",
        _ => null,
    };

    private void End(ILogger logger, string action)
    {
        lock (_gate)
        {
            if (!_bursts.Remove((logger, action), out Burst? burst))
                return;
            burst.Timer.Dispose();
            if (burst.Count > LinesPerWindow)
                LogSummary(logger, burst.Level, action, burst.Count - LinesPerWindow);
        }
    }

    [LoggerMessage(EventId = 2800, Message = "{Action} of {Count} more partitions (listed at DEBUG level)")]
    private static partial void LogSummary(ILogger logger, LogLevel level, string action, int count);

    private sealed record Burst(LogLevel Level, ITimer Timer)
    {
        public int Count { get; set; }
    }
}
