using System.Collections.Immutable;
using Broker.Chaos.Checkers;

namespace Broker.Chaos.Reports;

/// <summary>What a history does not say of its run. Kept beside it, so that it can be judged and shown again.</summary>
internal sealed record RunFacts
{
    public string Workload { get; init; } = "unknown";

    public ImmutableArray<string> Faults { get; init; } = [];

    public int Nodes { get; init; }

    /// <summary>The library that clients used.</summary>
    public string Client { get; init; } = "unknown";

    public int? Seed { get; init; }

    /// <summary>What repeats the run.</summary>
    public string? Command { get; init; }

    public DateTimeOffset? Started { get; init; }

    public Promises Promises { get; init; } = Promises.Default;

    /// <summary>The partition that each key of the history stands for.</summary>
    public IReadOnlyList<string>? Keys { get; init; }

    /// <summary>The results that do not follow from the history.</summary>
    public IReadOnlyList<RunCheck>? Checks { get; init; }

    /// <summary>What the run did and did not exercise, beyond what follows from the history.</summary>
    public IReadOnlyList<Exercise>? Exercises { get; init; }

    /// <summary>The number of records fed to the program under test.</summary>
    public int? Fed { get; init; }

    /// <summary>For each injected fault, the longest time that a record took through the program under test.</summary>
    public IReadOnlyList<TimeSpan>? Delays { get; init; }
}
