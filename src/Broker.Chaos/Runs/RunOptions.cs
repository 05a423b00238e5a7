using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Sweeps;
using Broker.Chaos.Workloads.Liveness;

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

    /// <summary>Whether each fault of the schedule lasts for <see cref="LongFault"/>.</summary>
    public bool HasLongFaults { get; init; }

    /// <summary>The link patterns that replace the schedule; empty for none.</summary>
    public ImmutableArray<LinkPattern> Sweep { get; init; } = [];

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

    public int Sites => Requirements.Of(Faults).HasFlag(Needs.Sites) ? 2 : 1;

    public bool HasAimedFaults => FaultCatalogue.Aimed.Any(fault => Faults.Contains(fault.Name));

    public bool UsesLongFaults => HasLongFaults || Scenario?.Faults.Any(step => step.IsLong) == true;

    /// <summary>The user's settings, and those that the faults need where the user has set none.</summary>
    public IReadOnlyDictionary<string, string> EffectiveSettings
    {
        get
        {
            Dictionary<string, string> settings = Sweep.IsEmpty ? [] : Sweeps.Sweep.SettingsFor(Nodes);
            if (UsesLongFaults)
                settings[ClusterTimers.RebuildDelay] = "5000";

            // No request removes a killed member from a share group.
            if (HasAimedFaults && Settings?.Keys.Any(IsShareTimer) != true)
            {
                settings["group.share.session.timeout.ms"] = "4000";
                settings["group.share.heartbeat.interval.ms"] = "500";
            }

            foreach ((string key, string value) in Settings ?? ImmutableDictionary<string, string>.Empty)
                settings[key] = value;
            return settings;
        }
    }

    public ClusterTimers Timers => new(EffectiveSettings);

    /// <summary>A fault of this duration lets probes prove an outage that begins with the fault.</summary>
    public TimeSpan SustainedFault => (Objectives.MaxRecovery ?? Objectives.PromisedRecovery) + Probes.AttemptTimeout;

    /// <summary>The same for an outage that begins when the last of the cluster's timers expires.</summary>
    public TimeSpan LongFault => Timers.AfterAnyFault + SustainedFault;

    public override RunFacts ToFacts(DateTimeOffset started) => base.ToFacts(started) with
    {
        Faults = [.. Scenario?.FaultNames ?? (Sweep.IsEmpty ? Faults : [PatternFault.FaultName]), .. Throughout],
        Nodes = Nodes,
        Client = Client,
    };

    private static bool IsShareTimer(string key) =>
        key.Split('.') is ["group", "share", .., "session" or "heartbeat", _, "ms"];
}
