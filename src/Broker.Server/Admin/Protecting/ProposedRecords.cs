using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Exchanges.Admin;
using Broker.Server.Services;
using Broker.Server.Services.Configs;
using static Broker.Protocol.Admin.Protecting.ProposedChange;
using static Broker.Server.Exchanges.Admin.ExchangeAdmin;

namespace Broker.Server.Admin.Protecting;

/// <summary>Turns the changes of a dry run into metadata records.</summary>
internal static class ProposedRecords
{
    /// <summary>The exchange, declared queue, binding or policy that a change names; null for any other.</summary>
    public static TopologyRecord? Of(ProposedChange change)
    {
        (string host, string name) = (change.Host ?? TopologyNames.DefaultHost, change.Name);
        return change switch
        {
            { Action: Create, Kind: Exchange, ExchangeDefinition: { } it } => new ExchangeDeclaration(
                it.VirtualHost, it.Name, it.Type, it.Durable, it.AutoDelete, it.Internal, TableOf(it.Arguments)),
            { Action: Create, Kind: DeclaredQueue, QueueDefinition: { } it } =>
                new QueueDeclaration(it.VirtualHost, it.Name, it.Durable, it.AutoDelete, TableOf(it.Arguments))
                {
                    Policy = TableOf(it.Policy),
                },
            { Action: Create, Kind: Policy or OperatorPolicy, PolicyDefinition: { } it } =>
                PolicyAdmin.DeclarationOf(it with { IsOperator = it.IsOperator || change.Kind == OperatorPolicy }),
            { Action: Create or Delete, Kind: Binding, BindingDefinition: { } it } => new BindingDeclaration(
                it.VirtualHost, it.Source, KindOf(it), it.Destination, it.RoutingKey, TableOf(it.Arguments)),
            { Action: Delete, Kind: Exchange } => new ExchangeDeclaration(host, name, ""),
            { Action: Delete, Kind: DeclaredQueue } => new QueueDeclaration(host, name),
            { Action: Delete, Kind: Policy or OperatorPolicy } =>
                new PolicyDeclaration(host, name, change.Kind == OperatorPolicy),
            { Action: Delete, Kind: VirtualHost } => new VirtualHostDeclaration(name),
            _ => null,
        };
    }

    /// <summary>Makes the changes in the order of a setup file's plan. Returns the records of each.</summary>
    /// <param name="owner">The caller, as the owner of a dead-letter topic that a change sets.</param>
    /// <param name="invalid">Why the policies were left out, or null.</param>
    public static MetadataRecord[][] Apply(
        ChangeDraft draft, IReadOnlyList<ProposedChange> changes, string owner, out Refusal? invalid)
    {
        (var records, invalid) = (new MetadataRecord[changes.Count][], null);

        // A missing dead-letter topic is assumed to be created with the configs that another change gives it.
        HashSet<string?> targets =
            [.. changes.Select(at => at.Configs?.GetValueOrDefault(ShareConfigTable.DeadLetterTopic))];
        foreach (ProposedChange change in changes)
        {
            if (change is { Action: Configure, Kind: Topic or Queue } && targets.Contains(change.Name))
                draft.ProvideTopic(change.Name, change.Kind == Queue);
        }

        foreach (var stage in changes.Index().GroupBy(each => StageOf(each.Item)).OrderBy(each => each.Key))
        {
            MetadataRecord[][]? together =
                IsOfPolicy(stage.First().Item) ? ChangePolicies(draft, stage.Select(at => at.Item), out invalid) : null;
            foreach ((int position, (int index, ProposedChange change)) in stage.Index())
                records[index] = IsOfPolicy(change) ? together?[position] ?? [] : Apply(draft, change, owner);
        }

        return records;
    }

    public static bool IsOfPolicy(ProposedChange change) => change.Kind is Policy or OperatorPolicy;

    /// <summary>A value that cannot be read must not look like one that discards nothing.</summary>
    public static string? MistakeOf(KeyValuePair<string, string?> config) => DefinitionOf(config.Key) switch
    {
        null => $"'{config.Key}' is not a config, so it was not reviewed",
        var known when config.Value is not null && !known.Allows(known.Normalize(config.Value)) =>
            $"'{config.Key}' must be {known.Allowed}, so its value was not reviewed",
        _ => null,
    };

    private static BrokerId BrokerOf(string name) =>
        BrokerConfigRequest.ReadBroker(name, out BrokerId id) is { } why ? throw AdminException.Invalid(why) : id;

    private static TopicConfigDefinition? DefinitionOf(string key) =>
        TopicConfigTable.Find(key) ?? GroupConfigTable.Find(key);

    private static int StageOf(ProposedChange change) => (change.Action, change.Kind) switch
    {
        (_, Policy or OperatorPolicy) => 3,
        (Create, Exchange) => 0,
        (Create, DeclaredQueue) => 1,
        (not Delete, _) => 2,
        (_, Binding) => 4,
        (_, Exchange or VirtualHost) => 6,
        _ => 5,
    };

    private static MetadataRecord[][]? ChangePolicies(
        ChangeDraft draft, IEnumerable<ProposedChange> changes, out Refusal? invalid)
    {
        TopologyRecord[] all =
            [.. changes.Select(at => at.Action == Create ? Of(at)! : new DeclarationRemoved(Of(at)!))];
        foreach (PolicyDeclaration policy in all.OfType<PolicyDeclaration>())
            draft.ProvideHost(policy.VirtualHost);
        return draft.ChangePolicies(all, out invalid);
    }

    private static MetadataRecord[] Apply(ChangeDraft draft, ProposedChange change, string owner) => change switch
    {
        { Action: Configure, Kind: ProposedChange.Broker } => draft.Configure(
            BrokerOf(change.Name), change.Configs!.Select(each => KeyValuePair.Create(each.Key, each.Value?.Trim()))),
        { Action: Configure } => draft.Configure(change.Name, ConfigsOf(change, owner)),
        { Action: Delete, Kind: Topic } => draft.DeleteTopic(change.Name),
        { Action: Delete, Kind: Queue } =>
            draft.Image.FindQueue(change.Name) is null ? [] : draft.DeleteTopic(change.Name),
        { Action: Delete, BindingDefinition: { } listed } when Of(change) is BindingDeclaration binding =>
            draft.Delete(binding with { Arguments = ArgumentsOf(draft.Image, listed) }),
        _ => Of(change) is not { } record ? [] : change.Action == Create ? draft.Declare(record) : draft.Delete(record),
    };

    private static Dictionary<string, string?> ConfigsOf(ProposedChange change, string owner)
    {
        var configs = change.Configs!.Where(each => MistakeOf(each) is null).ToDictionary(
            each => each.Key, each => each.Value is null ? null : DefinitionOf(each.Key)!.Normalize(each.Value));
        if (configs.TryGetValue(ShareConfigTable.DeadLetterTopic, out string? topic))
            configs[ShareConfigTable.DeadLetterOwner] = topic is null ? null : owner;
        return configs;
    }
}
