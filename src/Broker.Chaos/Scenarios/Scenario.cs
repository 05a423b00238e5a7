using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;

namespace Broker.Chaos.Scenarios;

/// <summary>The command that runs a scenario, which limits what the scenario may contain.</summary>
internal enum ScenarioUse
{
    Run,
    Exec,
    Verify,
}

internal abstract record ScenarioStep(TimeSpan Duration);

internal sealed record WaitStep(TimeSpan Duration) : ScenarioStep(Duration);

/// <summary>Injects a fault and heals it after the duration. Without an aim or a broker, it has no target.</summary>
/// <param name="Where">The file and line of its target, for errors.</param>
/// <param name="Commands">Null for a built-in fault.</param>
internal sealed record FaultStep(
    string Name, Aim? Aim, int? Broker, TimeSpan Duration, string Where, FaultDefinition? Commands)
    : ScenarioStep(Duration)
{
    /// <summary>Whether it outlasts the cluster's timers, instead of having a fixed duration.</summary>
    public bool IsLong { get; init; }
}

/// <summary>A fault that the scenario defines by commands.</summary>
/// <param name="Timeout">The limit for each command.</param>
internal sealed record FaultDefinition(FaultCommand Inject, FaultCommand? Heal, TimeSpan Timeout);

/// <summary>The validated contents of a scenario file.</summary>
internal sealed record Scenario(
    string? Name, string? Workload, double? Rate, int Repeat, Objectives Objectives, IReadOnlyList<ScenarioStep> Steps)
{
    public IEnumerable<FaultStep> Faults => Steps.OfType<FaultStep>();

    public IEnumerable<string> FaultNames => Faults.Select(step => step.Name).Distinct();

    public IEnumerable<string> BuiltInFaults =>
        Faults.Where(step => step.Commands is null).Select(step => step.Name).Distinct();

    public bool HasCommands => Faults.Any(step => step.Commands is not null);

    /// <exception cref="ClusterException">A step names a broker that is not among these.</exception>
    public void CheckTargets(IReadOnlyCollection<int> brokers)
    {
        if (Faults.FirstOrDefault(step => step.Broker is { } id && !brokers.Contains(id)) is { } wrong)
        {
            throw new ClusterException(
                $"{wrong.Where}: there is no broker {wrong.Broker}; use one of {string.Join(", ", brokers.Order())}");
        }
    }

    /// <summary>Runs the steps, until they end or the token is cancelled.</summary>
    /// <param name="inject">Runs one fault step. False skips all remaining steps.</param>
    public async Task PlayAsync(Func<FaultStep, Task<bool>> inject, bool repeatsForever, CancellationToken until)
    {
        for (int round = 0; repeatsForever || round < Repeat; round++)
        {
            foreach (ScenarioStep step in Steps)
            {
                if (until.IsCancellationRequested
                    || !await (step is FaultStep fault ? inject(fault) : Deadline.SleepAsync(step.Duration, until)))
                {
                    return;
                }
            }
        }
    }
}
