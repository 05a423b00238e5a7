using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>Inside Broker.Server each namespace uses only those below it, so they form no cycle.</summary>
public sealed class LayeringTests
{
    private const string Root = "Broker.Server";

    /// <summary>Admin operations span brokers, so they are above the routing layer.</summary>
    private const string Admin = "Admin";

    /// <summary>Lowest first. Child namespaces belong to their parent, except the layers inside a subject.</summary>
    private static readonly string[] Order =
    [
        "Health", "Configuration", "Budgets",
        "Timing", "Security", "Discarding",
        "Partitions", "Compaction", "Controller", "Elections", "Reconciliation", "Coordination", "Queues", "Groups",
        "Transactions",
        "Monitoring", "Services",
        "Network", "Handlers", "Routing", "Messaging", Admin,
        "Extensions", "Environment", "Recovery", "Node", "Http",
    ];

    /// <summary>The folders that hold all layers of one subject.</summary>
    private static readonly string[] Subjects = ["Queues", "Exchanges"];

    /// <summary>Types of the embedding API, which cannot move to the namespace of their layer.</summary>
    private static readonly Dictionary<string, string> Pinned = new()
    {
        ["CompactionOptions"] = "Configuration",
        ["ConsumerGroupOptions"] = "Configuration",
        ["MigrationPolicy"] = "Configuration",
        ["OffsetOptions"] = "Configuration",
        ["TransactionOptions"] = "Configuration",
        ["RefusedByClusterException"] = "Configuration",
        ["BrokerEnvironment"] = "Environment",
        ["OpenMetadataLog"] = "Environment",
        ["BrokerNode"] = "Node",
    };

    private static readonly SourceFile[] Files = [.. Repository.Sources.Where(file => file.Project == Root)];

    private static readonly SourceFile[] Adapters =
        [.. Repository.Sources.Where(file => file.Project is "Broker.Amqp" or "Broker.HttpApi")];

    [Fact]
    public void Every_file_has_a_layer() => Report.None(
        Files.Where(file => RankOf(file) < 0).Select(file => file.Path), "add the folder to LayeringTests.Order");

    [Fact]
    public void No_file_uses_a_higher_layer() => Report.None(
        from file in Files
        let visible = Imports(file).ToHashSet()
        let names = file.Unit.DescendantNodes().OfType<SimpleNameSyntax>()
            .Select(name => name.Identifier.ValueText).Except(PropertyNames(file)).ToHashSet()
        from used in Files
        where visible.Contains(NamespaceOf(used)) && RankOf(used) > RankOf(file)
        from type in used.TopLevelTypes.Select(SourceFile.NameOf)
        where names.Contains(type)
        select $"{file.Path} uses {type} of {LayerOf(used)}",
        "a layer uses only those below it");

    [Fact]
    public void Services_do_not_know_Kafka_messages() => Report.None(
        from file in Files
        where (LayerOf(file) is "Services" or "Messaging" or Admin)
            && Imports(file).Contains("Broker.Protocol.Messages")
        select file.Path,
        "services are protocol-neutral");

    [Fact]
    public void Handlers_reach_stored_state_only_through_services() => Report.None(
        from file in Files.Where(file => LayerOf(file) == "Handlers")
        from type in file.Identifiers.Intersect(
            ["IController", "IPartitions", "IElections", "GroupCoordinators", "TransactionCoordinators"])
        select $"{file.Path} uses {type}",
        "services authorize every access");

    [Fact]
    public void Adapters_do_not_know_delivery_state() => Report.None(
        from file in Adapters
        from name in Imports(file).Concat(file.Identifiers).Intersect(
        [
            $"{Root}.Queues.State", $"{Root}.Queues.Messaging.Sources", $"{Root}.Queues.Routing",
            $"{Root}.Routing.Calls", $"{Root}.Routing.Reading",
            "IHeldRecords", "UnsettledMessages", "BeginTransactionAsync", "OnSubmitted", "OnTransactionEnded",
        ])
        select $"{file.Path} uses {name}",
        "an adapter only translates; delivery rules belong in Messaging");

    [Fact]
    public void Adapters_receive_and_settle_only_through_messaging() => Report.None(
        from file in Adapters
        from call in file.Unit.DescendantNodes().OfType<InvocationExpressionSyntax>()
        let method = (call.Expression as MemberAccessExpressionSyntax)?.Name.Identifier.ValueText
        where (method, call.ArgumentList.Arguments.Count) is ("ReceiveAsync", 4) or ("AcknowledgeAsync", 3)
        select $"{file.At(call)} calls ICallerSession.{method}",
        "use a Consumer or PullConsumer");

    /// <summary>Names that refer to a property of the file, not to a type of the same name.</summary>
    private static IEnumerable<string> PropertyNames(SourceFile file) =>
        from property in file.Unit.DescendantNodes().OfType<PropertyDeclarationSyntax>()
        let name = property.Identifier.ValueText
        where property.Type.DescendantTokens().All(token => token.ValueText != name)
        select name;

    private static string NamespaceOf(SourceFile file) => file.FolderInRoom.Replace('/', '.');

    private static string LayerOf(SourceFile file) =>
        Pinned.GetValueOrDefault(file.Stem) ?? file.FolderInRoom.Split('/') switch
        {
            [_, var subject, var layer, ..] when Subjects.Contains(subject) && Order.Contains(layer) => layer,
            [_, var layer, ..] => layer,
            _ => "",
        };

    private static int RankOf(SourceFile file) => Array.IndexOf(Order, LayerOf(file));

    /// <summary>The namespaces that a file can see: its own, the root, and every qualified name in it.</summary>
    private static IEnumerable<string> Imports(SourceFile file) =>
        file.Unit.DescendantNodes().OfType<QualifiedNameSyntax>()
            .SelectMany(name => new[] { name.ToString(), $"{Root}.{name.Left}" })
            .Append(Root);
}
