using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>A command returns a result, and only the renderer decides between text and JSON.</summary>
public sealed class OutputFormatTests
{
    private const string Cli = "src/Broker.Cli/";

    private static readonly string[] Renderer = [Cli + "Output/", Cli + "Commands/CommonOptions.cs"];

    private static readonly SourceFile[] Commands =
        [.. Repository.Sources.Where(file => IsIn(file, Cli) && !IsIn(file, Renderer))];

    [Fact]
    public void No_command_branches_on_the_output_format() => Report.None(
        from file in Commands
        from use in UsesIn(file.Unit)
        select $"{file.At(use)}: {use}",
        "return a Result with both the JSON and the text, or pass one to the renderer");

    [Theory]
    [InlineData("format == OutputFormat.Json", true)]
    [InlineData("format is not Output.OutputFormat.Text", true)]
    [InlineData("format switch { OutputFormat.Text => 1, _ => 0 }", true)]
    [InlineData("Json.Document(result)", true)]
    [InlineData("format.Print(result)", false)]
    [InlineData("input == InputFormat.Json", false)]
    public void The_check_recognizes_a_branch(string code, bool isUse) =>
        Assert.Equal(isUse, UsesIn(SyntaxFactory.ParseExpression(code)).Any());

    private static bool IsIn(SourceFile file, params string[] paths) =>
        paths.Any(path => file.Path.StartsWith(path, StringComparison.Ordinal));

    private static IEnumerable<SyntaxNode> UsesIn(SyntaxNode root) => root.DescendantNodesAndSelf().Where(node =>
        node is MemberAccessExpressionSyntax or QualifiedNameSyntax
        && $"{node}".Split('.') is [.., "OutputFormat", "Json" or "Text"] or [.., "Json", "Document"]);
}
