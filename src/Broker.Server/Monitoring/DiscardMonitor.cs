using Broker.Server.Discarding;
using Broker.Server.Health;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>Shows losses and a pause of deletions in health, and what was deleted in a metric.</summary>
internal sealed partial class DiscardMonitor(DiscardGate gate, TimeProvider time, ILogger logger)
{
    public const string Condition = "deletion_paused";

    /// <summary>An election of the metadata leader causes a shorter pause, which is not reported.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(4);

    private long _openAt = time.GetTimestamp();
    private volatile string? _warning;

    public void Register(HealthConditions health, BrokerMeter meter)
    {
        health.AddOwn(Condition, Severity.Warning, () => gate.IsOpen ? null : _warning);
        health.Add(
            "queue_discards", Severity.Warning,
            () => gate.Log.RecentLosses() is [_, ..] losses
                ? "jobs or messages were lost in the last 10 minutes "
                    + $"({string.Join(", ", losses.Select(each => each.Reason.Name).Distinct().Order())}); the "
                    + "broker's log has each cause, and a dead-letter topic keeps failed jobs"
                : null,
            (_, _) => gate.Log.RecentLosses().Select(each => each.Resource).OfType<Affected>());
        meter.Counters(
            "broker.deleted", null, "Records, jobs and other state that this broker has deleted.",
            () => meter.By("reason", DiscardReason.All.Select(each => (each.Name, gate.Log.TotalOf(each)))));
    }

    /// <summary>Call it periodically. One caller at a time.</summary>
    public void Review()
    {
        if (gate.Obstacle is not { } obstacle)
        {
            if (_warning is not null)
                LogResumed(logger);
            (_openAt, _warning) = (time.GetTimestamp(), null);
        }
        else if (time.GetElapsedTime(_openAt) >= MinPause)
        {
            string warning = $"retention, compaction and expiry are paused, because {obstacle}. Until then, a "
                + "disk that fills up refuses writes";
            if (warning != _warning)
                LogPaused(logger, warning);
            _warning = warning;
        }
    }

    [LoggerMessage(2952, LogLevel.Warning, "On this broker, {Warning}.")]
    private static partial void LogPaused(ILogger logger, string warning);

    [LoggerMessage(2953, LogLevel.Information, "Retention, compaction and expiry have resumed by the current rules.")]
    private static partial void LogResumed(ILogger logger);
}
