using System.Collections.Immutable;
using Broker.Chaos.Checkers;

namespace Broker.Chaos.Reports;

/// <summary>The settings and results that a history lacks. They are stored with it for <c>chaos check</c>.</summary>
internal sealed record RunFacts
{
    public string Workload { get; init; } = "unknown";

    public ImmutableArray<string> Faults { get; init; } = [];

    public int Nodes { get; init; }

    /// <summary>The library that clients used.</summary>
    public string Client { get; init; } = "unknown";

    public int? Seed { get; init; }

    /// <summary>The command line that repeats the run.</summary>
    public string? Command { get; init; }

    public DateTimeOffset? Started { get; init; }

    public Promises Promises { get; init; } = Promises.Default;

    /// <summary>Those of <see cref="Faults"/> that are a scenario's commands.</summary>
    public IReadOnlyList<string>? CommandFaults { get; init; }

    /// <summary>Those of <see cref="Faults"/> that need no effect, as they apply only to some programs.</summary>
    public IReadOnlyList<string>? OptionalFaults { get; init; }

    /// <summary>Whether faults must prove their effect. The histories of 1.0.0 do not record it.</summary>
    public bool RequiresEffects { get; init; }

    public bool RequiresFailover { get; init; }

    /// <summary>Whether the run used a cluster that it did not start.</summary>
    public bool IsDeployed { get; init; }

    /// <summary>The file name of the program under test, if there is one.</summary>
    public string? Program { get; init; }

    /// <summary>The partition that each key of the history stands for.</summary>
    public IReadOnlyList<string>? Keys { get; init; }

    /// <summary>The results that do not follow from the history.</summary>
    public IReadOnlyList<RunCheck>? Checks { get; init; }

    /// <summary>What the run did and did not exercise, beyond what follows from the history.</summary>
    public IReadOnlyList<Exercise>? Exercises { get; init; }

    /// <summary>The number of records fed to the program under test.</summary>
    public int? Fed { get; init; }

    /// <summary>The user's commands of which a run has failed.</summary>
    public IReadOnlyList<CommandRuns>? FailedCommands { get; init; }

    /// <summary>For each injected fault, the longest time that a record took through the program under test.</summary>
    public IReadOnlyList<TimeSpan>? Delays { get; init; }

    /// <summary>The history of one record that the program under test lost or repeated.</summary>
    public RecordTrace? Trace { get; init; }
}
