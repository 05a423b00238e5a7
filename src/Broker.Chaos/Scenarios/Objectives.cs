namespace Broker.Chaos.Scenarios;

/// <summary>The limits that a run must meet. The counts apply to a program; brokers are allowed none.</summary>
internal sealed record Objectives
{
    public const int Any = int.MaxValue;

    /// <summary>How soon a healthy majority must serve its clients, by the promise of availability.</summary>
    public static readonly TimeSpan PromisedRecovery = TimeSpan.FromSeconds(30);

    /// <summary>The longest time for which a partition may accept no write.</summary>
    public TimeSpan? MaxWritePause { get; init; }

    /// <summary>
    /// The time within which every kind of operation must resume. Null runs no probes. In a scenario, null selects the
    /// default, and an infinite time turns it off.
    /// </summary>
    public TimeSpan? MaxRecovery { get; init; }

    /// <summary>The longest time that a record may take from the program's input to its output.</summary>
    public TimeSpan? MaxDelay { get; init; }

    public int MaxLost { get; init; }

    public int MaxDuplicated { get; init; }

    public int MaxReordered { get; init; }

    public int MaxCrashes { get; init; }

    /// <summary>Whether a job may end in its dead-letter topic.</summary>
    public bool AllowsDeadLetters { get; init; }

    /// <summary>Whether the program may skip the records that are sent while it starts.</summary>
    public bool AllowsLateStart { get; init; }
}
