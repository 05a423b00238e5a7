using Broker.TestRunner.Planning;

namespace Broker.TestRunner.Running;

internal enum Lane
{
    /// <summary>Takes one slot, at normal priority.</summary>
    Foreground,

    /// <summary>Takes every slot of the foreground.</summary>
    Alone,

    /// <summary>Has slots of its own, and gets only the CPU time that is left over.</summary>
    Background,
}

/// <summary>One process of a run: tests, a check, or a step that they need.</summary>
internal sealed record WorkItem(string Name, string[] Command)
{
    /// <summary>Null unless it runs tests.</summary>
    public TestSelection? Tests { get; init; }

    /// <summary>Prefixes that must each match a test that it ran, by the file that names them.</summary>
    public (string File, string[] Prefixes)? MustMatch { get; init; }

    /// <summary>Added to the environment. Null removes a variable.</summary>
    public Dictionary<string, string?> Environment { get; init; } = [];

    public Lane Lane { get; init; }

    /// <summary>The names of the steps that must succeed first.</summary>
    public string[] Needs { get; init; } = [];

    /// <summary>The process is killed after this time, and counts as failed.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromHours(2);

    /// <summary>Decides whether it fits into the budget.</summary>
    public TimeSpan ExpectedTime { get; init; }

    /// <summary>Whether the run ends if it fails.</summary>
    public bool IsFatal { get; init; }

    /// <summary>Called with its result, unless the run is stopped first. Returns a note for the user, if any.</summary>
    public Func<WorkResult, string?>? Record { get; init; }
}

/// <param name="Failed">Failed tests, plus one for each problem that no test reported.</param>
/// <param name="FailedSeed">The new seed from which a rerun reaches the failure of a search at once.</param>
internal sealed record WorkResult(int Failed, int Skipped, TimeSpan Time, TimeSpan CpuTime, int? FailedSeed);
