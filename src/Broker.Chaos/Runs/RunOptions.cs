using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Runs;

/// <summary>The settings of a run on local brokers.</summary>
internal sealed record RunOptions : LoadOptions
{
    /// <summary>The built-in faults, by name. May be empty.</summary>
    public ImmutableArray<string> Faults { get; init; } = [];

    /// <summary>The faults that all brokers have during the whole run.</summary>
    public ImmutableArray<string> Throughout { get; init; } = [];

    /// <summary>The targets of the faults; empty for any.</summary>
    public ImmutableArray<Aim> Aims { get; init; } = [];

    public TimeSpan LongestFault { get; init; } = Schedule.UsualLongestFault;

    /// <inheritdoc cref="Schedule.IsSequential"/>
    public bool IsSequential { get; init; }

    /// <summary>Whether the cluster uses TLS, SASL and ACLs.</summary>
    public bool IsSecure { get; init; }

    /// <summary>Whether the topics are tiered, with a tiny local retention.</summary>
    public bool IsTiered { get; init; }

    public int Nodes { get; init; } = 3;

    public int Replicas { get; init; } = NodeCluster.DefaultReplicas;

    /// <summary>The user's broker settings.</summary>
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    public string Client { get; init; } = "native";

    /// <summary>One of <see cref="Choices.Networks"/>.</summary>
    public string Network { get; init; } = Requirements.Proxy;

    /// <summary>The command that runs <c>broker</c>.</summary>
    public IReadOnlyList<string> Broker { get; init; } = [];

    public ImmutableArray<string> AllFaults => [.. Faults, .. Throughout];

    public override RunFacts ToFacts(DateTimeOffset started) => base.ToFacts(started) with
    {
        Faults = [.. Scenario?.FaultNames ?? Faults, .. Throughout],
        Nodes = Nodes,
        Client = Client,
    };
}
