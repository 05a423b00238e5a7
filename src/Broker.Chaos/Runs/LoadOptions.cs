using Broker.Chaos.Checkers;
using Broker.Chaos.Clusters;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;

namespace Broker.Chaos.Runs;

/// <summary>The settings that runs on local and deployed clusters share.</summary>
internal record LoadOptions
{
    public string Workload { get; init; } = "queue";

    /// <summary>How long faults are injected. Null: until the steps or the schedule end.</summary>
    public TimeSpan? Time { get; init; }

    public int Seed { get; init; } = 1;

    /// <summary>The most operations per second, across all clients.</summary>
    public double Rate { get; init; } = 200;

    public int Clients { get; init; } = 10;

    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long replicas may take to get back in sync after a fault.</summary>
    public TimeSpan HealTimeout { get; init; } = NodeCluster.DefaultHealTimeout;

    public Objectives Objectives { get; init; } = new();

    public Scenario? Scenario { get; init; }

    /// <summary>The report folder; null for a new one.</summary>
    public string? Report { get; init; }

    /// <summary>The command line that repeats the run.</summary>
    public string? Command { get; init; }

    /// <summary>The time between two operations of one client.</summary>
    public TimeSpan Pause => TimeSpan.FromSeconds(Math.Max(0.001, Clients / Rate));

    public virtual RunFacts ToFacts(DateTimeOffset started) => new()
    {
        Workload = Workload,
        Faults = [.. Scenario?.FaultNames ?? []],
        CommandFaults = [.. Scenario?.FaultNames.Except(Scenario.BuiltInFaults) ?? []],
        RequiresEffects = true,
        Client = "native",
        Seed = Seed,
        Started = started,
        Command = Command,
        Promises = new Promises(Objectives.MaxWritePause) { Recovery = Objectives.MaxRecovery },
    };
}
