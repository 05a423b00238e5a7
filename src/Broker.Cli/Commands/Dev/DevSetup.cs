using Broker.Cli.Commands.Setup;
using Broker.Client;
using Broker.Metadata;
using Broker.Testing;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Broker.Workflows.Setup.Kinds;

namespace Broker.Cli.Commands.Dev;

/// <summary>Applies a production setup file to a local cluster, which is small and has no such users.</summary>
internal sealed class DevSetup(string path)
{
    private static readonly ResourceKind[] Skipped =
        [ResourceKinds.Brokers, ResourceKinds.Protections, ResourceKinds.Users, ResourceKinds.Acls];

    private static readonly string[] ReplicaCounts =
    [
        TopicKind.ReplicationFactor, TeamKind.MinReplicationFactor, TopicConfigTable.MinInSyncReplicas,
        "default.replication.factor",
    ];

    private static readonly string[] CleanupKeys = ["cleanup.policy", "retention.ms", "retention.bytes"];

    // Read at once, so that a mistake is reported before any broker starts.
    private readonly SetupFile _file = SetupInput.Load(path);

    /// <summary>How the notes refer to the cluster.</summary>
    public string ClusterName { get; init; } = "the development cluster";

    /// <summary>The topics whose records must not expire or be compacted.</summary>
    public IReadOnlyList<string?> Retained { get; init; } = [];

    /// <summary>All losses, unless the cluster may have data from an earlier run.</summary>
    public LossConsent Consent { get; init; } = LossConsent.All;

    public DevAddresses Addresses { get; init; } = DevAddresses.Loopback;

    public async Task ApplyAsync(TestCluster cluster, CancellationToken token)
    {
        await using BrokerClient client =
            await BrokerClient.ConnectAsync(Addresses.ConnectLocally(cluster.ClientOptions), token);
        await ApplyAsync(client, cluster.Brokers.Count, Console.WriteLine, token);
    }

    public async Task ApplyAsync(BrokerClient client, int brokers, Action<string> print, CancellationToken token)
    {
        List<string> notes = [];
        foreach (ResourceKind kind in Skipped)
        {
            if (_file.Sections.Remove(kind, out Section? section) && section.Resources.Count > 0)
                notes.Add($"{ClusterName} skips the section '{kind.Section}'");
        }

        foreach (Resource resource in _file.Sections.Values.SelectMany(section => section.Resources.Values))
        {
            foreach (string key in ReplicaCounts.Where(each => resource.Number(each) > brokers))
            {
                resource[key] = $"{brokers}";
                notes.Add($"{ClusterName} limits {key} to {brokers}");
            }

            foreach (string key in Retained.Contains(resource.Name) ? CleanupKeys : [])
            {
                if (resource.Values.Remove(key))
                    notes.Add($"{ClusterName} ignores {key} of {resource.Name}");
            }
        }

        PlanOptions options = new() { AcceptsOmissions = true, Consent = Consent, Progress = print };
        SetupPlan plan = await SetupPlan.CreateAsync(client, _file, options, token);
        plan.Notes.AddRange(notes.Distinct());
        foreach (string line in PlanOutput.Lines(plan))
            print(line);
        if (!await plan.ApplyAsync())
            throw new IOException(string.Join("; ", PlanOutput.Failures(plan)));
    }
}
