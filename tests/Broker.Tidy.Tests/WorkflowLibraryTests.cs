using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>The workflows print nothing, and use their client's clock, so that the simulator can run them.</summary>
public sealed class WorkflowLibraryTests
{
    private const string Library = "src/Broker.Workflows/";

    /// <summary>These work on a host's own files, certificates and sockets.</summary>
    private static readonly string[] HostAdapters =
        ["Deployment/Installing/", "Deployment/Preparing/", "Migration/RabbitMq/SourceConnection.cs"];

    private static readonly SourceFile[] Files =
        [.. Repository.Sources.Where(file => file.Path.StartsWith(Library, StringComparison.Ordinal))];

    [Fact]
    public void No_workflow_uses_the_console() => Report.None(
        from file in Files
        from name in file.Unit.DescendantNodes().OfType<IdentifierNameSyntax>()
        where name.Identifier.Text == "Console"
        select file.At(name),
        "return it in the result, or report it to the progress callback");

    [Fact]
    public void No_workflow_uses_the_real_clock() => Report.None(
        from file in Files
        where !HostAdapters.Any(path => file.Path.StartsWith(Library + path, StringComparison.Ordinal))
        from use in file.Unit.DescendantNodes().Where(UsesRealClock)
        select $"{file.At(use)}: {use}",
        "use the clock of the client's options");

    [Theory]
    [InlineData("Stopwatch.GetTimestamp()", true)]
    [InlineData("DateTimeOffset.UtcNow", true)]
    [InlineData("TimeProvider.System", true)]
    [InlineData("Task.Delay(Pause, token)", true)]
    [InlineData("Task.Delay(Pause, clusters.Clock, token)", false)]
    public void The_check_recognizes_the_real_clock(string code, bool isUse) =>
        Assert.Equal(isUse, SyntaxFactory.ParseExpression(code).DescendantNodesAndSelf().Any(UsesRealClock));

    private static bool UsesRealClock(SyntaxNode node) => node switch
    {
        IdentifierNameSyntax name => name.Identifier.Text is "Stopwatch" or "UtcNow" or "Timer" or "PeriodicTimer",
        MemberAccessExpressionSyntax => $"{node}" == "TimeProvider.System",
        InvocationExpressionSyntax call => $"{call.Expression}" == "Task.Delay"
            && !$"{call.ArgumentList}".Contains("clock", StringComparison.OrdinalIgnoreCase),
        _ => false,
    };
}
