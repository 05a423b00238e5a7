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

    /// <summary>
    /// The limit for stalled writes, or null. Only a scenario's commands have a default, because the faults that an
    /// operator injects may leave no healthy majority.
    /// </summary>
    public TimeSpan? Recovery => Objectives.MaxRecovery == Timeout.InfiniteTimeSpan
        ? null
        : Objectives.MaxRecovery ?? (Scenario is { HasCommands: true } ? Objectives.PromisedRecovery : null);

    public override RunFacts ToFacts(DateTimeOffset started)
    {
        RunFacts facts = base.ToFacts(started);
        return facts with
        {
            IsDeployed = true,
            RequiresFailover = RequiresFailover,
            Promises = facts.Promises with { Recovery = Recovery },
        };
    }
}
