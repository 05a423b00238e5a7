using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>Product code calls other brokers only through <c>PeerCall</c>. The untyped API is for embedders.</summary>
public sealed partial class PeerCallTests
{
    private static readonly string[] Transport =
        ["src/Broker.Replication/Calls/", "src/Broker.Replication/Mesh/", "src/Broker.Replication/Links/CallRelay.cs"];

    private static readonly SourceFile[] Product = [.. Repository.Sources.Where(file => file.IsInSource)];

    private static readonly VariableDeclaratorSyntax[] Methods = [.. Product.Single(file => file.Stem == "PeerMethods")
        .Unit.DescendantNodes().OfType<VariableDeclaratorSyntax>()];

    [Fact]
    public void Only_the_transport_uses_untyped_calls() => Report.None(
        from file in Product
        where !Transport.Any(path => file.Path.StartsWith(path, StringComparison.Ordinal))
        from use in Untyped().Matches(string.Join('\n', file.Lines))
        select $"{file.Path}: {use.Value}",
        "declare a PeerCall, and use PeerMesh.SendAsync and PeerMesh.Serve");

    [Fact]
    public void Numbers_are_unique() => Report.None(
        from method in Methods
        group method by method.DescendantNodes().OfType<LiteralExpressionSyntax>().Single().Token.Value into same
        where same.Count() > 1
        select string.Join(", ", same),
        "each peer method has its own number");

    [Fact]
    public void Each_number_belongs_to_one_call()
    {
        var uses = Product.Where(file => file.Identifiers.Contains("PeerMethods"))
            .SelectMany(file => file.Unit.DescendantNodes().OfType<MemberAccessExpressionSyntax>())
            .ToLookup(use => use.ToString(), use => use.FirstAncestorOrSelf<FieldDeclarationSyntax>());
        Report.None(
            from method in Methods
            where uses[$"PeerMethods.{method.Identifier}"].ToArray()
                is not [{ Declaration.Type: GenericNameSyntax { Identifier.ValueText: "PeerCall" } }]
            select method.Identifier.ValueText,
            "a peer method is used once, in a field of type PeerCall");
    }

    [GeneratedRegex(@"\b(PeerMethod|PeerReply|PeerHandler|CallDirectlyAsync)\b|[mM]esh[\s!?]*\.(Handle|CallAsync)\b")]
    private static partial Regex Untyped();
}
