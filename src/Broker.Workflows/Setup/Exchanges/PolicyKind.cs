using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Protocol.Admin.Exchanges;
using Broker.Workflows.Setup.Files;
using static Broker.Workflows.Setup.Exchanges.DeclarationKind;

namespace Broker.Workflows.Setup.Exchanges;

/// <summary>All changes of a plan are one request, so no queue has a policy that only a part of them gives.</summary>
internal sealed class PolicyKind() : ResourceKind("policies", "policy")
{
    public const string Operator = "operator";
    public const string Pattern = "pattern";
    public const string ApplyTo = "applyTo";
    public const string Priority = "priority";
    public const string Definition = "definition";

    public override Field[] Fields { get; } =
    [
        NameField with { Type = NameWithLineBreaks },
        HostField,
        new(Operator, FieldType.Flag, "Whether it is an operator policy.", FieldRole.Qualifier),
        new(Pattern, new("a regular expression", text => text), "Matches a part of the names that it applies to."),
        new(ApplyTo, FieldType.Choice(PolicyRules.Targets), "What it applies to. Default: all."),
        new(Priority, FieldType.Count(int.MinValue), "The matching policy with the highest one applies. Default: 0."),
        new(Definition, ArgumentTable.Type, "Such as message-ttl or dead-letter-exchange."),
    ];

    public override int BatchSize => int.MaxValue;

    public override bool IsOptional => true;

    public static PolicyDeclaration DeclarationOf(Resource policy) => new(
        HostOf(policy), policy[Name]!, policy[Operator] == "true", policy[Pattern] ?? "",
        policy[ApplyTo] ?? PolicyRules.All, (int)(policy.Number(Priority) ?? 0),
        ArgumentTable.ToFields(policy[Definition]));

    public static Resource Describe(PolicyDefinition policy) =>
        new(InHost(policy.VirtualHost, Escape(policy.Name) + (policy.IsOperator ? $"' of kind '{Operator}" : "")))
        {
            [Name] = policy.Name,
            [Host] = Unless(TopologyNames.DefaultHost, policy.VirtualHost),
            [Operator] = policy.IsOperator ? "true" : null,
            [Pattern] = policy.Pattern,
            [ApplyTo] = Unless(PolicyRules.All, policy.ApplyTo),
            [Priority] = Unless("0", $"{policy.Priority}"),
            [Definition] = ArgumentTable.Format(policy.Definition),
        };

    public override string? ScopeName(Resource resource) => TopologyNames.PrefixOf(HostOf(resource)) + resource[Name];

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems)
    {
        // A forgotten pattern would match everything.
        string? mistake = entry[Pattern] is null ? "it needs a pattern" : PolicyRules.Check(DeclarationOf(entry));
        if (mistake is null)
            return [Describe(DefinitionOf(entry)) with { Line = entry.Line, Lines = entry.Lines }];
        problems.Add(entry.Line, $"{Label(entry[Name]!)}: {mistake}");
        return [];
    }

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster) =>
        (await cluster.TopologyAsync()).Policies.Select(Describe);

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        changes.ForEach(change => change.Stage = Stage.Resources);
        HashSet<string> newHosts =
            [.. plan.ChangesOf(ResourceKinds.Hosts).Where(each => each.Current is null).Select(each => each.Name)];
        Change[] known = InOrder(changes.Where(each => !newHosts.Contains(HostOf(each.Subject))));
        if (known is [var first, ..])
            await first.TryAsync(() => SendAsync(plan, known, validateOnly: true));
    }

    public override async Task ApplyAsync(SetupPlan plan, Change[] changes)
    {
        await changes[0].TryAsync(() => SendAsync(plan, InOrder(changes), validateOnly: false));
        Array.ForEach(changes, change => change.Error = changes[0].Error);
    }

    private static Change[] InOrder(IEnumerable<Change> changes) => [.. changes.OrderBy(each => each.Wanted is null)];

    private static Task<IReadOnlyList<PolicyEffect>> SendAsync(SetupPlan plan, Change[] changes, bool validateOnly) =>
        plan.Cluster.Client.Exchanges.ChangePoliciesAsync(
            new(
                [.. changes.Select(each => each.Wanted).OfType<Resource>().Select(DefinitionOf)],
                [.. changes.Where(each => each.Wanted is null).Select(each => DefinitionOf(each.Subject))
                    .Select(each => new PolicyName(each.Name, each.VirtualHost, each.IsOperator))],
                validateOnly),
            plan.Cluster.Token);

    public static PolicyDefinition DefinitionOf(Resource policy) => new(
        policy[Name]!, policy[Pattern]!, ArgumentTable.Parse(policy[Definition]), HostOf(policy),
        policy[ApplyTo] ?? PolicyRules.All, (int)(policy.Number(Priority) ?? 0), policy[Operator] == "true");
}
