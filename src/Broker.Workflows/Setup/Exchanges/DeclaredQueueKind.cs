using System.Text.Json;
using Broker.Client;
using Broker.Client.Exchanges;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Files;
using Broker.Workflows.Setup.Kinds;

namespace Broker.Workflows.Setup.Exchanges;

/// <summary>Queues with the names, arguments and defaults of AMQP 0-9-1.</summary>
internal sealed class DeclaredQueueKind() : DeclarationKind("declaredQueues", "declared queue")
{
    public const string Policy = "policy";
    public const string TypeArgument = QueueArguments.TypeArgument;

    public override Field[] Fields { get; } =
    [
        NameField,
        HostField,
        DurableField,
        new(AutoDelete, FieldType.Flag, "Whether it is deleted when its last consumer leaves."),
        new(Arguments, ArgumentTable.Type, "Such as x-message-ttl. A client's declaration must have the same ones."),
        new(Policy, ArgumentTable.Type, "Further arguments, which a client's declaration need not repeat."),
    ];

    protected override string HowToChange => "keep that in the file, and change it with a policy or `broker queue "
        + "configure`. Deleting the queue first would discard its messages";

    public static QueueDeclaration DeclarationOf(Resource queue) => new(
        HostOf(queue), queue[Name]!, queue[Durable] != "false", queue[AutoDelete] == "true",
        ArgumentTable.ToFields(queue[Arguments]))
    {
        Policy = ArgumentTable.ToFields(queue[Policy]),
    };

    public static HashSet<string> QuorumHostsOf(TopologyDefinitions all) =>
        [.. all.VirtualHosts.Where(at => at.DefaultQueueType == DeclarationRules.Quorum).Select(at => at.Name)];

    /// <summary>Keeps the section 'queues' from exporting, changing or pruning the topics of declared queues.</summary>
    public static async Task<IEnumerable<Resource>> ExcludeTopicsAsync(
        ClusterState cluster, IEnumerable<Resource> queues)
    {
        try
        {
            var declared = (await cluster.TopologyAsync()).Queues.ToLookup(at => at.Topic);
            return queues.Select(queue => declared[queue.Name].FirstOrDefault() is { } definition
                ? Exclude(queue, definition, cluster.Declared(ResourceKinds.Queues).ContainsKey(queue.Name))
                : queue);
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            return queues;
        }
    }

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster)
    {
        TopologyDefinitions all = await cluster.TopologyAsync();
        HashSet<string> quorumHosts = QuorumHostsOf(all);
        return all.Queues.Where(each => each.DelayedExchange is null)
            .Select(each => NameClassicType(Describe(each), isNeeded: quorumHosts.Contains(each.VirtualHost)));
    }

    /// <summary>A queue may have its type from an argument, from its policy, or from a default.</summary>
    public override Resource Align(Resource wanted, Resource current)
    {
        (QueueDeclaration next, QueueDeclaration old) = (DeclarationOf(wanted), DeclarationOf(current));
        bool acceptsType = next.Settings.Type == old.Settings.Type
            || (next.TakesDefaultType && !old.Policy[TypeArgument].IsMissing);
        Resource aligned = wanted.Copy();
        foreach (string key in acceptsType ? (string[])[Arguments, Policy] : [])
        {
            if (WithoutType(wanted[key]) == WithoutType(current[key]))
                aligned[key] = current[key];
        }

        return aligned;
    }

    /// <summary>Gives a classic queue that type as an argument only where the default would replace it.</summary>
    /// <param name="isNeeded">The default type of its virtual host is quorum.</param>
    public static Resource NameClassicType(Resource queue, bool isNeeded)
    {
        QueueDeclaration declared = DeclarationOf(queue);
        if (declared.Settings.IsQuorum || !declared.Policy[TypeArgument].IsMissing)
            return queue;
        Dictionary<string, JsonElement> arguments = ArgumentTable.Parse(queue[Arguments]);
        if (isNeeded && declared is { IsDurable: true, IsAutoDelete: false })
            arguments.TryAdd(TypeArgument, ArgumentTable.ValueOf(DeclarationRules.Classic));
        else if (declared.Arguments[TypeArgument].AsText == DeclarationRules.Classic)
            arguments.Remove(TypeArgument);
        queue[Arguments] = ArgumentTable.Format(arguments);
        return queue;
    }

    public override async Task<ProposedChange?> ProposeAsync(SetupPlan plan, Change change) => change.Wanted is null
        ? new(
            ProposedChange.Delete, ProposedChange.Queue,
            await plan.Cluster.TopicOfAsync(HostOf(change.Subject), change.Subject[Name]!))
        : null;

    protected override string? MistakeOf(Resource entry) =>
        TopologyNames.IsReserved(entry.Name) ? "names that start with 'amq.' are reserved; choose another"
        : IsTemporary(entry) ? "this queue would end with its broker; make it durable, or let its client declare it"
        : DeclarationRules.Check(DeclarationOf(entry))
            ?? ArgumentTable.CheckPolicy(ArgumentTable.Parse(entry[Policy]).Keys);

    protected override Resource Normalize(Resource entry) => Describe(DefinitionOf(entry));

    protected override bool ReviewCreation(PlannedTopology planned, Change change)
    {
        string topic = TopologyNames.TopicsFor(HostOf(change.Subject), change.Subject[Name]!).First();
        change.NewPartitions[topic] = 1;
        if (planned.FindEnd(TopologyNames.DefaultHost, BindingDefinition.Topic, topic).Change is
            { Action: not ChangeAction.Update } other && other.Kind == ResourceKinds.Queues)
        {
            change.Error = $"it is the same as {other}; list it only under 'queues'";
        }

        return change.Error is null && !TeamKind.RaisesLimitOf(planned.Plan, topic);
    }

    protected override Task<bool> CreateAsync(
        IExchangeClient client, Resource resource, bool validateOnly, CancellationToken token) =>
        client.DeclareQueueAsync(DefinitionOf(resource), validateOnly, token);

    protected override Task DeleteAsync(IExchangeClient client, Resource resource, CancellationToken token) =>
        client.DeleteQueueAsync(resource[Name]!, HostOf(resource), force: true, token);

    private static Resource Exclude(Resource queue, QueueDefinition definition, bool isListed)
    {
        Dictionary<string, string> implied = new(queue.Presets)
        {
            [TopicKind.Partitions] = "1",
            [DeadLetters.Config] = "",
            [ShareConfigTable.RetryBackoffMs] = "0",
            [TopicConfigTable.MaxMessageBytes] = $"{17 << 20}",
        };
        FieldTable merged = FieldJson.ToTable(definition.AppliedPolicies?.Definition);
        QueueDeclaration declared = DeclarationOf(Describe(definition)) with
        {
            Applied = AppliedPolicies.Of(new("", "", IsOperator: false, Definition: merged), null),
        };
        foreach ((_, string config, string value) in declared.Settings.ToConfigs())
            implied[config] = value;
        queue.Remarks.AddRange(
            from each in queue.Values.Except(implied)
            where (each.Key, each.Value) is not (QueueConfigs.MaxBacklogBytes, "-1")
            where each.Key is not (Name or TopicKind.ReplicationFactor) && !ConfigCatalog.IsOperational(each.Key)
            select $"{each.Key}={each.Value} is not exported, because its declaration does not have it");
        queue.Remarks.AddRange(
            from each in declared.Settings.ToConfigs()
            where queue[each.Config] is null && (each.Value == QueueConfigs.DropOldest || each.Config
                is ShareConfigTable.RecordTtlMs or QueueConfigs.MaxBacklogRecords or QueueConfigs.UnusedExpiryMs)
            select $"{each.Config} is switched off, which is not exported; a new queue gets {each.Value}");
        return queue with { IsImplicit = true, Denial = isListed ? "it belongs under 'declaredQueues'" : null };
    }

    public static QueueDefinition DefinitionOf(Resource queue) => new(
        queue[Name]!, HostOf(queue), queue[Durable] != "false", queue[AutoDelete] == "true",
        ArgumentTable.Parse(queue[Arguments]), ArgumentTable.Parse(queue[Policy]));

    private static string? WithoutType(string? table) =>
        ArgumentTable.Format(ArgumentTable.Parse(table).Where(each => each.Key != TypeArgument));

    private static Resource Describe(QueueDefinition queue) => new(Identify(queue.VirtualHost, queue.Name))
    {
        [Name] = queue.Name,
        [Host] = Unless(TopologyNames.DefaultHost, queue.VirtualHost),
        [Durable] = queue.Durable ? null : "false",
        [AutoDelete] = queue.AutoDelete ? "true" : null,
        [Arguments] = ArgumentTable.Format(queue.Arguments),
        [Policy] = ArgumentTable.Format(queue.Policy),
        IsImplicit = queue.Owner is not null || TopologyNames.IsReserved(queue.Name),
    };
}
