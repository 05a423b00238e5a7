using Broker.Client.Exchanges;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Exchanges;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Exchanges;

internal sealed class ExchangeKind() : DeclarationKind("exchanges", "exchange")
{
    public const string Type = "type";
    public const string Internal = "internal";

    public override Field[] Fields { get; } =
    [
        NameField,
        HostField,
        new(Type, FieldType.Choice([.. ExchangeDeclaration.Types]), "How it matches bindings. Default: direct."),
        DurableField,
        new(AutoDelete, FieldType.Flag, "Whether it is deleted with its last binding."),
        new(Internal, FieldType.Flag, "Whether only other exchanges may route to it."),
        new(Arguments, ArgumentTable.Type, "Such as alternate-exchange."),
    ];

    public static ExchangeDeclaration DeclarationOf(Resource exchange) => new(
        HostOf(exchange), exchange[Name]!, exchange[Type] ?? ExchangeDeclaration.Direct,
        IsAutoDelete: exchange[AutoDelete] == "true", Arguments: ArgumentTable.ToFields(exchange[Arguments]));

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster) =>
        (await cluster.TopologyAsync()).Exchanges.Select(Describe);

    protected override string? MistakeOf(Resource entry) => TopologyNames.IsReserved(entry.Name)
        ? "names that start with 'amq.' are for the exchanges that every vhost has; remove this entry"
        : DeclarationRules.Check(DeclarationOf(entry));

    protected override Resource Normalize(Resource entry) => Describe(DefinitionOf(entry));

    protected override void ReviewDeletion(PlannedTopology planned, Change change)
    {
        (string host, string name) = (HostOf(change.Subject), change.Subject[Name]!);
        if (planned.BindingsFrom(host, name).FirstOrDefault() is { } binding)
            change.Blocker = $"the {ResourceKinds.Bindings.Label(binding.Name)} uses it; remove that first";
    }

    protected override Task<bool> CreateAsync(
        IExchangeClient client, Resource resource, bool validateOnly, CancellationToken token) =>
        client.DeclareAsync(DefinitionOf(resource), validateOnly, token);

    // Another team may have bindings that the plan cannot see.
    protected override Task DeleteAsync(IExchangeClient client, Resource resource, CancellationToken token) =>
        client.DeleteAsync(resource[Name]!, HostOf(resource), force: false, token);

    public static ExchangeDefinition DefinitionOf(Resource exchange) => new(
        exchange[Name]!, exchange[Type] ?? ExchangeDeclaration.Direct, HostOf(exchange), exchange[Durable] != "false",
        exchange[AutoDelete] == "true", exchange[Internal] == "true", ArgumentTable.Parse(exchange[Arguments]));

    private static Resource Describe(ExchangeDefinition exchange) => new(Identify(exchange.VirtualHost, exchange.Name))
    {
        [Name] = exchange.Name,
        [Host] = Unless(TopologyNames.DefaultHost, exchange.VirtualHost),
        [Type] = exchange.Type,
        [Durable] = exchange.Durable ? null : "false",
        [AutoDelete] = exchange.AutoDelete ? "true" : null,
        [Internal] = exchange.Internal ? "true" : null,
        [Arguments] = ArgumentTable.Format(exchange.Arguments),
        IsImplicit = exchange is { IsBuiltIn: true } or { Durable: false, AutoDelete: true },
    };
}
