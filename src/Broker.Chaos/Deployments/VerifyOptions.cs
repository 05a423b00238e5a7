using Broker.Chaos.Runs;
using Broker.Client;

namespace Broker.Chaos.Deployments;

/// <summary>The settings of a run on a deployed cluster.</summary>
internal sealed record VerifyOptions : LoadOptions
{
    /// <summary>The start of the names of the run's topics, groups and transactional ids.</summary>
    public string Prefix { get; init; } = "chaos-";

    public TopicSettings Topics { get; init; } = new();
}
