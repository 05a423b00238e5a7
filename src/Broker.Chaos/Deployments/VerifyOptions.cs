using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Client;

namespace Broker.Chaos.Deployments;

/// <summary>The settings of a run on a deployed cluster.</summary>
internal sealed record VerifyOptions : LoadOptions
{
    /// <summary>The start of the names of the run's topics, groups and transactional ids.</summary>
    public string Prefix { get; init; } = "chaos-";

    public TopicSettings Topics { get; init; } = new();

    /// <summary>Whether a run without a failover is inconclusive.</summary>
    public bool RequiresFailover { get; init; }

    public override RunFacts ToFacts(DateTimeOffset started)
    {
        RunFacts facts = base.ToFacts(started);

        // Only a scenario shows when a majority was healthy: the faults that an operator injects are unknown.
        TimeSpan? recovery = Scenario is { HasCommands: true }
            ? Objectives.MaxRecovery ?? Objectives.PromisedRecovery
            : Objectives.MaxRecovery;
        return facts with
        {
            IsDeployed = true,
            RequiresFailover = RequiresFailover,
            Promises = facts.Promises with { Recovery = recovery },
        };
    }
}
