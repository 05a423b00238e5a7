namespace Broker.Testing;

/// <summary>The faults of <see cref="TestCluster.RunWithFaultsAsync"/>. Immutable; validated when it starts.</summary>
public sealed record FaultScheduleOptions
{
    internal const string SeedVariable = "BROKER_FAULT_SEED";

    /// <summary>
    /// Determines the kinds, brokers and durations of the faults. Default: the environment variable
    /// <c>BROKER_FAULT_SEED</c> if it is set, and otherwise a new seed for every run.
    /// </summary>
    public int? Seed { get; init; }

    /// <summary>The kinds to choose from. Each occurs once before any repeats. Default: all.</summary>
    public FaultKinds Kinds { get; init; } = FaultKinds.All;

    /// <summary>
    /// Each fault lasts between half of this and all of it; from 1 ms to 1 day. Default 3 s, enough for a failover.
    /// </summary>
    public TimeSpan MaxDuration { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The time between two faults is between half of this and all of it; up to 1 day. Default 1 s.</summary>
    public TimeSpan MaxInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Called on any thread when a fault has begun, for example to log it, or to end the body after some faults.
    /// </summary>
    public Action<ScheduledFault>? OnFault { get; init; }
}
