using Broker.Client;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>Protected names and prefixes. A file adds them, but lifting one is always a separate step.</summary>
internal sealed class ProtectionKind() : ResourceKind("protections", "protection of")
{
    private const string Name = "name";
    private const string Prefixed = "prefixed";

    public override Field[] Fields { get; } =
    [
        new(Name, FieldType.TopicName, "A topic or queue, or the start of names.", FieldRole.Name),
        new(Prefixed, FieldType.Flag, "Whether the name is a prefix.", FieldRole.Qualifier),
    ];

    public override bool IsOptional => true;

    public override string? ScopeName(Resource resource) => resource[Name];

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems) =>
        [Describe(ProtectionOf(entry)) with { Line = entry.Line }];

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster) =>
        (await cluster.Client.Protections.ListAsync(cluster.Token)).Select(each => Describe(each.Protection));

    public override Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        plan.Notes.AddRange(changes.Where(change => change.Wanted is null)
            .Select(change => $"the {change} is not pruned: only `broker protection remove` lifts it"));
        changes.RemoveAll(change => change.Wanted is null);
        changes.ForEach(change => change.Stage = Stage.Protections);
        return AddAsync(plan.Cluster, changes, validateOnly: true);
    }

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) =>
        AddAsync(plan.Cluster, changes, validateOnly: false);

    private static Task AddAsync(ClusterState cluster, IEnumerable<Change> changes, bool validateOnly) =>
        cluster.ForEachAsync(changes, async change =>
        {
            Protection protection = ProtectionOf(change.Subject);
            (_, int topics, _) = await cluster.Client.Protections.AddAsync(protection, validateOnly, cluster.Token);
            if (topics == 0 && !validateOnly && !protection.IsPrefix)
                cluster.Progress($"broker: warning: the {change} covers no topic or queue yet");
        });

    private static Protection ProtectionOf(Resource entry) => new(entry[Name]!, entry[Prefixed] == "true");

    private static Resource Describe(Protection protection) => new(protection.Name + (protection.IsPrefix ? "*" : ""))
    {
        [Name] = protection.Name,
        [Prefixed] = protection.IsPrefix ? "true" : null,
    };
}
