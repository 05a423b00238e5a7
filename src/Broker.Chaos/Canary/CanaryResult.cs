using Broker.Chaos.Checkers;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;

namespace Broker.Chaos.Canary;

/// <summary>The verdict of a canary that has stopped.</summary>
/// <param name="Stalled">The longest write pause that had not ended, or null.</param>
internal sealed record CanaryResult(CanaryCounts Counts, TimeSpan? Stalled, TimeSpan? MaxWritePause)
{
    public bool IsCleanedUp { get; init; } = true;

    public long Unread => Counts.Unverified + Counts.Pending;

    /// <summary>Why the canary did not pass, or null.</summary>
    public string? Reason => Anomaly ?? Doubt;

    public Outcome Outcome =>
        Anomaly is not null ? Outcome.Failed : Doubt is not null ? Outcome.Inconclusive : Outcome.Passed;

    private string? Anomaly => Counts.Lost + Counts.Duplicated > 0 ? "records were lost or duplicated"
        : Unread > 0 ? $"{Unread} acknowledged records were never read"
        : Stalled >= Objectives.PromisedRecovery ? $"writes had not resumed after {Text.Of(Stalled.Value)}"
        : Counts.LongestPause > MaxWritePause ? "a write pause exceeded the limit"
        : null;

    private string? Doubt => Counts.Acknowledged == 0 ? "no write succeeded"
        : Counts.Verified == 0 ? "no record was read"
        : Stalled is not null ? "it was stopped during a write pause"
        : !IsCleanedUp ? "its topic was not deleted"
        : null;
}
