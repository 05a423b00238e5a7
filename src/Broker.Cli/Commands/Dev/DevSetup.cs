using Broker.Cli.Setup;
using Broker.Cli.Setup.Files;
using Broker.Cli.Setup.Kinds;
using Broker.Client;
using Broker.Metadata;
using Broker.Testing;

namespace Broker.Cli.Commands.Dev;

/// <summary>Applies a production setup file to the development cluster, which is small and has no logins.</summary>
internal sealed class DevSetup(string path)
{
    private static readonly ResourceKind[] Skipped = [ResourceKinds.Brokers, ResourceKinds.Users, ResourceKinds.Acls];

    private static readonly string[] ReplicaCounts =
    [
        TopicKind.ReplicationFactor, TeamKind.MinReplicationFactor, TopicConfigTable.MinInSyncReplicas,
        "default.replication.factor",
    ];

    // Read at once, so that a mistake is reported before any broker starts.
    private readonly SetupFile _file = SetupFile.Load(path);

    public async Task ApplyAsync(TestCluster cluster, CancellationToken token)
    {
        List<string> notes = [];
        foreach (ResourceKind kind in Skipped)
        {
            if (_file.Sections.Remove(kind, out Section? section) && section.Resources.Count > 0)
                notes.Add($"the development cluster skips the section '{kind.Section}'");
        }

        int brokers = cluster.Brokers.Count;
        foreach (Resource resource in _file.Sections.Values.SelectMany(section => section.Resources.Values))
        {
            foreach (string key in ReplicaCounts.Where(each => resource.Number(each) > brokers))
            {
                resource[key] = $"{brokers}";
                notes.Add($"the development cluster limits {key} to {brokers}");
            }
        }

        await using BrokerClient client = await cluster.ConnectAsync(token);
        SetupPlan plan = await SetupPlan.CreateAsync(client, _file, new(), token);
        plan.Notes.AddRange(notes.Distinct());
        foreach (string line in PlanOutput.Lines(plan))
            Console.WriteLine(line);
        if (!await plan.ApplyAsync())
            throw new IOException(string.Join("; ", PlanOutput.Failures(plan)));
    }
}
