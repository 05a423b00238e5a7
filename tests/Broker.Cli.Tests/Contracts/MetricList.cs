using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Broker.Cli.Tests.Contracts;

/// <param name="Name">As OTLP exports it.</param>
internal sealed record Instrument(string Project, string Name, string Kind, string? Unit)
{
    /// <summary>False for the instruments of the SDK and the chaos canary.</summary>
    public bool IsOfBroker => !Regex.IsMatch(Project, @"^Broker\.(Client|Chaos)");
}

/// <summary>Every instrument that the source creates, and the Prometheus series of the brokers.</summary>
internal static class MetricList
{
    /// <summary>These create instruments under the names that other files give them.</summary>
    private static readonly string[] Forwarders = ["BrokerMeter.cs", "SeriesRelay.cs"];

    private static readonly Regex Factory =
        new(@"\.(?:Create(?<observable>Observable)?)?(?<kind>UpDownCounter|Counter|Gauge|Histogram)s?(?=[<(]|$)");

    private static readonly (string Project, string Text)[] Files =
    [
        .. from path in Checkout.Sources("src")
           let text = Checkout.Read(path)
           where Factory.IsMatch(text) && !Forwarders.Contains(Path.GetFileName(path))
           select (path.Split('/')[1], text),
    ];

    public static IReadOnlyList<Instrument> Instruments { get; } =
    [
        .. from file in Files
           from call in Calls(CSharpSyntaxTree.ParseText(file.Text).GetRoot())
           where call.Expression is MemberAccessExpressionSyntax
           let method = Factory.Match($".{((MemberAccessExpressionSyntax)call.Expression).Name.Identifier}")
           where method.Success
           let unit = method.Value == ".Counter" ? null : Argument(call, method.Groups["observable"].Success ? 2 : 1)
           from each in Resolve("", Argument(call, 0)!, unit)
           select new Instrument(file.Project, each.Name, method.Groups["kind"].Value.ToLowerInvariant(), each.Unit),
    ];

    /// <summary>The reference page, which MonitoringTests compares with what real brokers serve.</summary>
    public static IReadOnlyList<(string Name, string Type, string[] Labels)> Series { get; } =
    [
        .. from row in Regex.Matches(
               Checkout.Read("docs/reference/metrics.md"), @"(?m)^\| `(broker_\w+)` \| (\w+) \|(.*?)\|")
           let labels = Regex.Matches(row.Groups[3].Value, @"\w+").Select(label => label.Value)
           select (row.Groups[1].Value, row.Groups[2].Value, labels.ToArray()),
    ];

    public static IEnumerable<string> Lines() =>
    [
        .. Instruments.Select(each => $"instrument {each.Name} {each.Kind} {each.Unit}".TrimEnd()),
        .. Series.Select(each => $"prometheus {each.Name} {each.Type}"),
        .. Series.SelectMany(each => each.Labels, (each, label) => $"prometheus {each.Name} label {label}"),
        .. from file in Files
           where Instruments.Any(each => each.Project == file.Project && !each.IsOfBroker)
           from label in Regex.Matches(file.Text, @"(?:\bnew\(|object\?>\(|\.Add\(|\{ )""([a-z_.]+)"", ")
           select $"label {file.Project} {label.Groups[1]}",
    ];

    private static IEnumerable<InvocationExpressionSyntax> Calls(SyntaxNode root) =>
        root.DescendantNodes().OfType<InvocationExpressionSyntax>();

    private static ExpressionSyntax? Argument(InvocationExpressionSyntax call, int index) =>
        call.ArgumentList.Arguments.ElementAtOrDefault(index) is { NameColon: null } given ? given.Expression : null;

    // A name is a literal, or ends with a parameter of a method whose callers are in the same file.
    private static IEnumerable<(string Name, string? Unit)> Resolve(
        string prefix, ExpressionSyntax name, ExpressionSyntax? unit)
    {
        if (name is LiteralExpressionSyntax literal)
            return [(prefix + literal.Token.ValueText, (unit as LiteralExpressionSyntax)?.Token.Value as string)];
        if (name is InterpolatedStringExpressionSyntax { Contents: [var start, InterpolationSyntax end] })
            return Resolve($"{prefix}{start}", end.Expression, unit);

        ParameterListSyntax parameters = name.Ancestors().SelectMany(each => each.ChildNodes())
            .OfType<ParameterListSyntax>().First();
        string method = parameters.Parent!.ChildTokens().Last(each => each.IsKind(SyntaxKind.IdentifierToken)).Text;
        InvocationExpressionSyntax[] callers =
            [.. Calls(name.SyntaxTree.GetRoot()).Where(call => $"{call.Expression}" == method)];
        if (callers.Length == 0 || IndexOf(name) < 0)
            throw new InvalidOperationException($"Give this instrument a literal name: {name.Parent?.Parent?.Parent}");
        return callers.SelectMany(call => Resolve(
            prefix, Argument(call, IndexOf(name))!, IndexOf(unit) < 0 ? unit : Argument(call, IndexOf(unit))));

        int IndexOf(ExpressionSyntax? use) => parameters.Parameters.IndexOf(each => each.Identifier.Text == $"{use}");
    }
}
