using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>Summarizes routine events that hit many partitions at once, such as elections. Thread-safe.</summary>
internal sealed partial class LogBursts(TimeProvider time)
{
    internal const int LinesPerWindow = 10;
    internal static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<(ILogger Logger, string Action), int> _counts = [];
    private ITimer? _timer;

    /// <summary>Counts a partition's event. Returns true if a summary will cover it.</summary>
    public bool Absorbs(ILogger logger, EventId id)
    {
        if (ActionOf(id) is not { } action)
            return false;
        lock (_gate)
        {
            _timer ??= time.CreateTimer(_ => Flush(), null, Window, Timeout.InfiniteTimeSpan);
            return (_counts[(logger, action)] = _counts.GetValueOrDefault((logger, action)) + 1) > LinesPerWindow;
        }
    }

    /// <summary>Logs the pending summaries and ends the window.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            foreach (((ILogger logger, string action), int count) in _counts.Where(each => each.Value > LinesPerWindow))
                LogSummary(logger, action, count - LinesPerWindow);
            _counts.Clear();
            _timer?.Dispose();
            _timer = null;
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
        _ => null,
    };

    [LoggerMessage(2800, LogLevel.Information, "{Action} of {Count} more partitions (listed at DEBUG level)")]
    private static partial void LogSummary(ILogger logger, string action, int count);
}
