using System.Collections.Immutable;
using System.Globalization;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Faults;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Runs;

/// <summary>What a run is to be like.</summary>
internal sealed record RunOptions
{
    /// <summary>How long replicas may take to get back in sync after a fault.</summary>
    public TimeSpan HealTimeout { get; init; } = NodeCluster.DefaultHealTimeout;

    public required string Workload { get; init; }

    /// <summary>By name; none is allowed, and shows what the machine does without.</summary>
    public required ImmutableArray<string> Faults { get; init; }

    /// <summary>By name: what all brokers have during the whole run.</summary>
    public ImmutableArray<string> Throughout { get; init; } = [];

    /// <summary>Who is hit; empty: whoever each fault is for.</summary>
    public ImmutableArray<Aim> Aims { get; init; } = [];

    public TimeSpan LongestFault { get; init; } = Schedule.UsualLongestFault;

    /// <summary>For how long clients play. Preparing, healing and reading back come besides.</summary>
    public TimeSpan Time { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Whether the cluster uses TLS, SASL and ACLs.</summary>
    public bool IsSecure { get; init; }

    /// <summary>The limit for every kind of operation to resume; null runs no probes.</summary>
    public TimeSpan? Recovery { get; init; }

    public int Nodes { get; init; } = 3;

    /// <summary>How many each partition has.</summary>
    public int Replicas { get; init; } = NodeCluster.DefaultReplicas;

    public int Seed { get; init; } = 1;

    /// <summary>Operations in a second that all clients begin together, if they are answered in time.</summary>
    public double Rate { get; init; } = 200;

    public int Clients { get; init; } = 10;

    /// <summary>For how long a client tries to have a record written.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>One of <see cref="Choices"/>.</summary>
    public required string Client { get; init; }

    public required string Network { get; init; }

    /// <summary>The program that is a broker.</summary>
    public required IReadOnlyList<string> Broker { get; init; }

    /// <summary>The folder that the report is written to.</summary>
    public required string Report { get; init; }

    /// <summary>Where brokers have their data, and leave their logs.</summary>
    public string BrokerFolder => Path.Combine(Report, ReportFolder.Brokers);

    /// <summary>
    /// What the report says of the run. Its command has the same faults at the same times; what clients do in between
    /// is up to the machine.
    /// </summary>
    public RunFacts ToFacts(DateTimeOffset started)
    {
        string faults = Faults.IsEmpty ? "none" : string.Join(',', Faults);
        string throughout = Throughout.IsEmpty ? "" : $" --throughout {string.Join(',', Throughout)}";
        string aims = Aims.IsEmpty ? "" : $" --aim {string.Join(',', Aims.Select(AimNames.NameOf))}";
        return new RunFacts
        {
            Workload = Workload,
            Faults = [.. Faults, .. Throughout],
            Nodes = Nodes,
            Client = Client,
            Seed = Seed,
            Started = started,
            Command = string.Create(
                CultureInfo.InvariantCulture,
                $"scripts/chaos --workload {Workload} --faults {faults}{throughout}{aims} "
                + $"--longest-fault {LongestFault.TotalSeconds}s --time {Time.TotalSeconds}s "
                + $"--nodes {Nodes} --replicas {Replicas} --seed {Seed} --rate {Rate} --client {Client} "
                + $"--patience {Patience.TotalSeconds}s "
                + $"{(Recovery is { } limit ? $"--recovery {limit.TotalSeconds}s " : "")}"
                + $"--network {Network}{(IsSecure ? " --secure" : "")}"),
        };
    }
}
