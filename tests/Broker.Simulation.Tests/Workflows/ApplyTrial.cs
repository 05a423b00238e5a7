using Broker.Client;
using Broker.Model.Acls;
using Broker.Workflows;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;

namespace Broker.Simulation.Tests.Workflows;

/// <summary><c>apply --prune --yes</c> with a topic to create, change, keep and delete, and an ACL.</summary>
internal sealed class ApplyTrial(WorkflowWorld world, string prefix) : Trial(world, prefix)
{
    private const string Limit = "max.message.bytes";

    public override Dictionary<string, Func<Task>> Disturbances => new()
    {
        ["delete a declared topic"] = () => Target.DeleteAsync(Kept),
        ["change a config"] = () => Target.SetAsync(Kept, Limit, "7000"),
        ["create an undeclared topic"] = () => Target.CreateAsync($"{Prefix}late"),
        ["grant an undeclared ACL"] = () => Target.Admin.Acls.CreateAsync([Acl with { Principal = "User:eve" }]),
        ["hide an undeclared topic"] = async () =>
        {
            await Target.HideAsync(AclResourceType.Topic, $"{Prefix}hidden");
            await Target.CreateAsync($"{Prefix}hidden");
        },
        ["hide a declared topic"] = async () =>
        {
            await Target.HideAsync(AclResourceType.Topic, Kept);
            await Target.SetAsync(Kept, Limit, "7000");
        },
    };

    private string Kept => $"{Prefix}kept";

    private AclBinding Acl => new("User:alice", AclOperation.Read, AclResourceType.Topic, Kept);

    public override void Prepare() => World.Do(async () =>
    {
        foreach (string name in (string[])["changed", "kept", "pruned"])
            await Target.CreateAsync(Prefix + name);
    });

    protected override async Task<bool> RunAsync(ClientProcess process)
    {
        SetupFile file = SetupFile.Parse("setup.yaml", $$"""
            topics:
              - { name: {{Prefix}}changed, partitions: 2, configs: { {{Limit}}: 5000 } }
              - { name: {{Prefix}}created, partitions: 3 }
              - { name: {{Kept}}, partitions: 1 }
            acls:
              - { principal: "User:alice", topic: {{Kept}}, operations: [read] }
            """);
        PlanOptions options = new()
        {
            Scope = new([Prefix], []),
            Prune = true,
            Consent = LossConsent.All,
            Caller = "ANONYMOUS",
            Progress = process.Report,
        };
        await using BrokerClient client = process.Connect(Target.Site);
        SetupPlan plan = await SetupPlan.CreateAsync(client, file, options, default);
        bool isApplied = await plan.ApplyAsync();
        process.Report(string.Join(
            "; ", [.. plan.Changes.Select(at => at.Error), .. plan.Remaining, .. plan.Unobserved]));
        return isApplied && plan.Unobserved is [];
    }

    protected override string Progress() => Target.Describe(Prefix);

    protected override IEnumerable<(string Expected, string Actual)> Observe() =>
    [
        ($"{Prefix}changed 2 [{Limit}=5000]; {Prefix}created 3 []; {Kept} 1 []", Target.Describe(Prefix)),
        ($"{Acl}", string.Concat(World.Do(() => Target.Admin.Acls.ListAsync()).Where(at => at.ResourceName == Kept))),
    ];
}
