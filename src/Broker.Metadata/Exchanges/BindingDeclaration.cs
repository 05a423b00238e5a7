using System.Collections.Immutable;
using Broker.Metadata.Fields;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>A binding. The constructor's parameters identify it.</summary>
/// <param name="Arguments">In the form of <see cref="FieldTable.Normalize"/>.</param>
[MessagePackObject]
internal sealed record BindingDeclaration(
    [property: Key(0)] string VirtualHost,
    [property: Key(1)] string Source,
    [property: Key(2)] BindingKind Kind,
    [property: Key(3)] string Destination,
    [property: Key(4)] string RoutingKey = "",
    [property: Key(5)] FieldTable Arguments = default) : TopologyRecord
{
    internal static readonly ImmutableSortedSet<BindingDeclaration> None =
        ImmutableSortedSet.Create<BindingDeclaration>(Comparer<BindingDeclaration>.Create(Compare));

    /// <summary>The queue or topic for which the user was authorized; empty for an exchange.</summary>
    [Key(6)]
    public TopicId Target { get; init; }

    /// <summary>The user whom the metadata budget charges.</summary>
    [Key(7)]
    public string? Principal { get; init; }

    private static int Compare(BindingDeclaration a, BindingDeclaration b) =>
        Order(a.VirtualHost, b.VirtualHost) ?? Order(a.Source, b.Source) ?? Order(a.Destination, b.Destination)
        ?? Order(a.RoutingKey, b.RoutingKey)
        ?? (a.Kind != b.Kind ? a.Kind - b.Kind : a.Arguments.Encoded.Span.SequenceCompareTo(b.Arguments.Encoded.Span));

    private static int? Order(string a, string b) => string.CompareOrdinal(a, b) is not 0 and int order ? order : null;
}
