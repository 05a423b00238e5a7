using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Broker.Cli.Tests.Contracts;

/// <param name="Name">As OTLP exports it.</param>
internal sealed record Instrument(
    string Project, string Name, string Kind, string? Unit, string? Description, string[] Labels)
{
    /// <summary>False for the instruments of the SDK and the chaos canary.</summary>
    public bool IsOfBroker => !Regex.IsMatch(Project, @"^Broker\.(Client|Chaos)");

    /// <summary>The name in Prometheus.</summary>
    public string SeriesName =>
        Regex.Replace(Name.Replace('.', '_'), $"{UnitSuffix}$", "") + UnitSuffix + (Kind == "counter" ? "_total" : "");

    public string SeriesType => Kind == "updowncounter" ? "gauge" : Kind;

    private string UnitSuffix => Unit switch
    {
        null or ['{', ..] => "",
        "By" => "_bytes",
        "s" => "_seconds",
        "ms" => "_milliseconds",
        _ => throw new InvalidOperationException($"{Name}: add the Prometheus suffix of the unit '{Unit}' here."),
    };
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
           let at = method.Value == ".Counter" ? 0 : method.Groups["observable"].Success ? 2 : 1
           let kind = method.Groups["kind"].Value.ToLowerInvariant()
           let labels = MetricLabels.Of(call)
           from each in Resolve("", Argument(call, 0)!, at == 0 ? null : Argument(call, at), Argument(call, at + 1))
           select new Instrument(file.Project, each.Name, kind, each.Unit, each.Description, labels),
    ];

    public static IEnumerable<Instrument> OfBrokers => Instruments.Where(each => each.IsOfBroker);

    private static IEnumerable<InvocationExpressionSyntax> Calls(SyntaxNode root) =>
        root.DescendantNodes().OfType<InvocationExpressionSyntax>();

    private static ExpressionSyntax? Argument(InvocationExpressionSyntax call, int index) =>
        call.ArgumentList.Arguments.ElementAtOrDefault(index) is { NameColon: null } given ? given.Expression : null;

    private static string? TextOf(ExpressionSyntax? text) => text is BinaryExpressionSyntax sum
        ? TextOf(sum.Left) + TextOf(sum.Right)
        : (text as LiteralExpressionSyntax)?.Token.Value as string;

    // A name is a literal, or ends with a parameter of a method whose callers are in the same file.
    private static IEnumerable<(string Name, string? Unit, string? Description)> Resolve(
        string prefix, ExpressionSyntax name, ExpressionSyntax? unit, ExpressionSyntax? description)
    {
        if (name is LiteralExpressionSyntax literal)
            return [(prefix + literal.Token.ValueText, TextOf(unit), TextOf(description))];
        if (name is InterpolatedStringExpressionSyntax { Contents: [var start, InterpolationSyntax end] })
            return Resolve($"{prefix}{start}", end.Expression, unit, description);

        ParameterListSyntax parameters = name.Ancestors().SelectMany(each => each.ChildNodes())
            .OfType<ParameterListSyntax>().First();
        string method = parameters.Parent!.ChildTokens().Last(each => each.IsKind(SyntaxKind.IdentifierToken)).Text;
        InvocationExpressionSyntax[] callers =
            [.. Calls(name.SyntaxTree.GetRoot()).Where(call => $"{call.Expression}" == method)];
        if (callers.Length == 0 || IndexOf(name) < 0)
            throw new InvalidOperationException($"Give this instrument a literal name: {name.Parent?.Parent?.Parent}");
        return callers.SelectMany(
            call => Resolve(prefix, Passed(call, name)!, Passed(call, unit), Passed(call, description)));

        ExpressionSyntax? Passed(InvocationExpressionSyntax call, ExpressionSyntax? use) =>
            IndexOf(use) < 0 ? use : Argument(call, IndexOf(use));

        int IndexOf(ExpressionSyntax? use) => parameters.Parameters.IndexOf(each => each.Identifier.Text == $"{use}");
    }
}
