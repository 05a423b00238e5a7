using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>Built-in HTTP routes call the broker's services. The SDK is for the routes that applications add.</summary>
public sealed class HttpRouteTests
{
    private static readonly string[] BehindApiCallClient = ["ApiCall", "CallerClient"];

    [Fact]
    public void No_built_in_route_uses_the_SDK() => Report.None(
        from file in Repository.Sources
        where file.Project == "Broker.HttpApi" && !BehindApiCallClient.Contains(file.Stem)
        from name in file.Unit.DescendantNodes().OfType<IdentifierNameSyntax>()
        where name.Identifier.ValueText == "Client"
            && name.Parent is QualifiedNameSyntax or MemberAccessExpressionSyntax or MemberBindingExpressionSyntax
        select $"{file.At(name)} uses {name.Parent}",
        "call a service of the broker with ApiCall.RunAsync");
}
