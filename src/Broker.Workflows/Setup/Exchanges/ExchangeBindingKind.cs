using Broker.Client.Exchanges;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Exchanges;
using Broker.Workflows.Setup.Files;
using static Broker.Protocol.Admin.Exchanges.BindingDefinition;

namespace Broker.Workflows.Setup.Exchanges;

/// <summary>All fields identify a binding. It belongs to the team of its destination.</summary>
internal sealed class ExchangeBindingKind() : DeclarationKind("bindings", "binding of")
{
    public const string Source = "source";
    public const string RoutingKey = "routingKey";

    /// <summary>Indexed by <see cref="BindingKind"/>.</summary>
    private static readonly string[] Destinations = [Queue, Exchange, Topic];

    public override Field[] Fields { get; } =
    [
        new(Source, AnyName, "The exchange that the messages come from.", FieldRole.Name),
        HostField,
        new(Queue, AnyName, "The queue that gets them, by its name in the virtual host.", FieldRole.Qualifier),
        new(Exchange, AnyName, "The exchange that gets them.", FieldRole.Qualifier),
        new(Topic, FieldType.TopicName, "The Kafka topic that gets them, by its full name.", FieldRole.Qualifier),
        new(RoutingKey, FieldType.ShortText, "The key or pattern to match.", FieldRole.Qualifier),
        new(Arguments, ArgumentTable.Type, "For a headers exchange: x-match and the headers.", FieldRole.Qualifier),
    ];

    public static (string Type, string Name)[] EndsOf(Resource binding) =>
    [
        (Exchange, binding[Source]!),
        .. Destinations.Where(type => binding[type] is not null).Select(type => (type, binding[type]!)),
    ];

    public static BindingDeclaration DeclarationOf(Resource binding) => new(
        HostOf(binding), binding[Source]!, (BindingKind)Array.IndexOf(Destinations, EndsOf(binding)[1].Type),
        EndsOf(binding)[1].Name, binding[RoutingKey] ?? "", ArgumentTable.ToFields(binding[Arguments]));

    public override string? ScopeName(Resource resource) =>
        resource[Topic] ?? TopologyNames.PrefixOf(HostOf(resource)) + (resource[Queue] ?? resource[Exchange]);

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster)
    {
        HashSet<(string, string)> temporary =
        [
            .. (await ResourceKinds.Exchanges.ReadAsync(cluster)).Where(IsTemporary).Select(at => (Exchange, at.Name)),
            .. (await ResourceKinds.DeclaredQueues.ReadAsync(cluster)).Where(each => each.IsImplicit)
                .Select(each => (Queue, each.Name)),
        ];

        // Arguments of different AMQP types can be equal as JSON.
        return from binding in (await cluster.TopologyAsync()).Bindings.Select(Describe).DistinctBy(each => each.Name)
               select binding with
               {
                   IsImplicit =
                       EndsOf(binding).Any(end => temporary.Contains((end.Type, Identify(HostOf(binding), end.Name)))),
               };
    }

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        // RabbitMQ's format cannot list a binding to a topic.
        changes.RemoveAll(change => plan.File.Import is not null && change.Subject[Topic] is not null);
        await base.ValidateAsync(plan, changes);
        if (!plan.Options.Prune || plan.Cluster.Declared(this).Count == 0)
            return;
        PlannedTopology planned = await PlannedTopology.OfAsync(plan);
        foreach (Resource binding in plan.Cluster.Declared(this).Values)
        {
            foreach ((string type, string name) in EndsOf(binding))
            {
                if (planned.FindEnd(HostOf(binding), type, name).Change is { Wanted: null } deletion)
                    deletion.Error = $"the binding on line {binding.Line} needs it; keep or remove both";
            }
        }
    }

    protected override string? MistakeOf(Resource entry) =>
        EndsOf(entry).Length == 2 ? null : "a binding needs exactly one of queue, exchange and topic";

    protected override Resource Normalize(Resource entry) => Describe(DefinitionOf(entry));

    protected override bool ReviewCreation(PlannedTopology planned, Change change)
    {
        (Resource binding, string host, bool hasNewEnd) = (change.Subject, HostOf(change.Subject), false);
        foreach ((string type, string name) in EndsOf(binding))
        {
            (Resource? end, Change? ofEnd) = planned.FindEnd(host, type, name);
            hasNewEnd |= ofEnd is { Current: null };
            if (end is null)
                change.Error ??= $"{type} '{name}' does not exist, or is hidden from this user; add it to the file";
        }

        change.Error ??= DeclarationRules.Check(
            DeclarationOf(binding),
            ExchangeKind.DeclarationOf(planned.FindEnd(host, Exchange, binding[Source]!).Resource!));
        return change.Error is null && !hasNewEnd;
    }

    protected override Task<bool> CreateAsync(
        IExchangeClient client, Resource resource, bool validateOnly, CancellationToken token) =>
        client.BindAsync(DefinitionOf(resource), validateOnly, token);

    protected override Task DeleteAsync(IExchangeClient client, Resource resource, CancellationToken token) =>
        client.UnbindAsync(DefinitionOf(resource), token);

    public static BindingDefinition DefinitionOf(Resource binding)
    {
        (string type, string name) = EndsOf(binding)[1];
        return new(
            binding[Source]!, name, type, binding[RoutingKey] ?? "", HostOf(binding),
            ArgumentTable.Parse(binding[Arguments]));
    }

    private static Resource Describe(BindingDefinition binding)
    {
        (string? key, string? arguments) = (Unless("", binding.RoutingKey), ArgumentTable.Format(binding.Arguments));
        string name = $"{Escape(binding.Source)}' to {binding.DestinationType} '{Escape(binding.Destination)}"
            + (key is null ? "" : $"' with key '{Escape(key)}")
            + (arguments is null ? "" : $"' with arguments '{Escape(arguments)}");
        return new(InHost(binding.VirtualHost, name))
        {
            [Source] = binding.Source,
            [Host] = Unless(TopologyNames.DefaultHost, binding.VirtualHost),
            [binding.DestinationType] = binding.Destination,
            [RoutingKey] = key,
            [Arguments] = arguments,
        };
    }
}
