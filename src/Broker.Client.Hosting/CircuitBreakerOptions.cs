using Broker.Client.Handling;

namespace Broker.Client.Hosting;

/// <summary>
/// Pauses a handler whose calls mostly fail, and probes with single calls until one succeeds. Meanwhile failures use up
/// no attempts. Only temporary errors count. Immutable; validated when the host starts.
/// </summary>
public sealed record CircuitBreakerOptions
{
    /// <summary>
    /// The consecutive failed calls that open the circuit. Unless it is 1, they must involve at least two records.
    /// Fewer calls suffice if one of those has only its last attempt left. At least 1; default 5.
    /// </summary>
    public int FailureThreshold { get; init; } = BreakerSettings.Default.FailureThreshold;

    /// <summary>
    /// The pause between probes with new records, and the first between those with failed ones, which then doubles.
    /// Positive and below one day; default 1 s.
    /// </summary>
    public TimeSpan BreakDuration { get; init; } = BreakerSettings.Default.Pause;

    /// <summary>The pause stops doubling here. Positive and below one day; default 10 s.</summary>
    public TimeSpan BreakDurationMax { get; init; } = BreakerSettings.Default.MaxPause;

    /// <summary>
    /// The failures of a record count again after this many probes, so that a long outage makes it a dead letter. At
    /// least 1; default: no limit.
    /// </summary>
    public int MaxProbesPerRecord { get; init; } = BreakerSettings.Default.MaxProbesPerRecord;

    internal BreakerSettings ToSettings() => new(FailureThreshold, BreakDuration, BreakDurationMax, MaxProbesPerRecord);

    internal void Validate(Action<bool, string> require)
    {
        const string Duration = "must be a positive hh:mm:ss below a day";
        require(FailureThreshold > 0, "CircuitBreaker.FailureThreshold must be at least 1");
        require(BreakDuration is { Ticks: > 0, Days: 0 }, $"CircuitBreaker.BreakDuration {Duration}");
        require(BreakDurationMax is { Ticks: > 0, Days: 0 }, $"CircuitBreaker.BreakDurationMax {Duration}");
        require(MaxProbesPerRecord > 0, "CircuitBreaker.MaxProbesPerRecord must be at least 1");
    }
}
