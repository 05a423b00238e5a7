using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Broker.Cli.Tests.Contracts;

/// <summary>
/// Finds an instrument's labels in its source file: in the call that creates it, in calls on the field that holds it,
/// and in the methods and variables that those use.
/// </summary>
internal static class MetricLabels
{
    private static readonly Regex Label = new(@"(?:\bBy|\bnew|\bTag|object\?>)\(\s*""([a-z_]+)"",");

    /// <summary>Without <c>broker</c>, which every series has.</summary>
    public static string[] Of(InvocationExpressionSyntax creation)
    {
        ILookup<string?, SyntaxNode> named = creation.SyntaxTree.GetRoot().DescendantNodes().ToLookup(NameOf);
        List<SyntaxNode> reached = [creation];
        if (creation.Parent is AssignmentExpressionSyntax field)
            reached.AddRange(named[$"{field.Left}.Add"].Concat(named[$"{field.Left}.Record"]));

        for (int i = 0; i < reached.Count; i++)
        {
            IEnumerable<SyntaxNode> used =
                from name in reached[i].DescendantNodes().OfType<IdentifierNameSyntax>()
                where (name.Parent as MemberAccessExpressionSyntax)?.Name != name
                from definition in named[name.Identifier.Text]
                select definition;
            reached.AddRange(used.Except(reached).ToList());
        }

        return
        [
            .. reached.SelectMany(node => Label.Matches($"{node}")).Select(match => match.Groups[1].Value)
                .Except(["broker"]).Order(StringComparer.Ordinal),
        ];
    }

    private static string? NameOf(SyntaxNode node) => node switch
    {
        MethodDeclarationSyntax method => method.Identifier.Text,
        LocalFunctionStatementSyntax function => function.Identifier.Text,
        VariableDeclaratorSyntax variable => variable.Identifier.Text,
        AssignmentExpressionSyntax assignment => $"{assignment.Left}",
        InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax member } => $"{member}",
        _ => null,
    };
}
