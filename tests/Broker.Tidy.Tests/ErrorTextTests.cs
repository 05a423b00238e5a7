using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>
/// No code decides by an error's text, or extracts a value from it. The check sees only syntax, so it recognizes such a
/// text by its name, like <c>Message</c> or <c>refusal</c>.
/// </summary>
public sealed partial class ErrorTextTests
{
    private const string Rule = "decide by a RefusalReason or another value, and not by the text of an error";

    /// <summary>The files that read the texts of other programs, and those programs.</summary>
    private static readonly Dictionary<string, string> Foreign = new()
    {
        ["src/Broker.Model/UntypedErrors.cs"] = "release 1.4.0 and Apache Kafka",
        ["src/Broker.Cli/Commands/Records/ProduceRun.cs"] = "the ArgumentException of .NET",
        ["src/Broker.Cli/Input/JsonRecord.cs"] = "System.Text.Json",
        ["src/Broker.Workflows/Migration/RabbitMq/SourceQueue.cs"] = "RabbitMQ",
        ["src/Broker.HttpApi/Errors/JsonErrors.cs"] = "System.Text.Json",
        ["src/Broker.Schemas/Input/JsonInput.cs"] = "System.Text.Json",
        ["src/Broker.Server/Handlers/Groups/13_LeaveGroupHandler.cs"] = "Kafka's admin client",
        ["src/Broker.Server/Security/Sasl/SaslExchange.cs"] = "SASL clients",
        ["src/Broker.Tiering/Stores/External/S3Store.cs"] = "the S3 library",
    };

    /// <summary>
    /// These hide the names that a caller may not describe. They scan the whole text, because a list of its names
    /// would leak each one that an author forgets, and because the text may come from release 1.4.0 or from a store.
    /// </summary>
    private static readonly string[] NameFilters =
        ["src/Broker.Server/Health/Affected.cs", "src/Broker.Server/Security/ProtectionVisibility.cs"];

    private static readonly string[] Searches =
        ["Contains", "StartsWith", "EndsWith", "IndexOf", "LastIndexOf", "Split", "Equals", "Substring"];

    private static readonly string[] RegexSearches = ["IsMatch", "Match", "Matches", "EnumerateMatches"];

    private static readonly SourceFile[] Product =
        [.. Repository.Sources.Where(file => file.Path.StartsWith("src/", StringComparison.Ordinal))];

    /// <summary>The string constants that are phrases, as "Name" and "Type.Name". Others are names or codes.</summary>
    private static readonly HashSet<string> Phrases =
    [
        .. from file in Product
           from declaration in file.Unit.DescendantNodes().OfType<VariableDeclarationSyntax>()
           where declaration.Parent!.ChildTokens().Any(token => token.IsKind(SyntaxKind.ConstKeyword))
           from constant in declaration.Variables
           where IsPhraseLiteral(constant.Initializer!.Value)
           from qualifier in new[] { file.Path, file.Stem }
           select $"{qualifier}.{constant.Identifier}",
    ];

    [Fact]
    public void No_code_reads_the_text_of_an_error() => Report.None(
        from file in Product
        where !Foreign.ContainsKey(file.Path) && !NameFilters.Contains(file.Path)
        from use in UsesIn(file.Unit)
        select $"{file.At(use)}: {use}",
        Rule);

    [Fact]
    public void No_script_of_the_console_reads_the_text_of_an_error() => Report.None(
        from path in Repository.FilesBelow("src", "*.js")
        from use in ScriptUse().Matches(Repository.Read(path))
        select $"{path}: {use.Value}",
        Rule);

    [Fact]
    public void Each_exception_is_needed() => Report.None(
        Foreign.Keys.Concat(NameFilters)
            .Where(path => !Product.Any(file => file.Path == path && UsesIn(file.Unit).Any())),
        "remove these files from the list");

    [Theory]
    [InlineData("""e.Message.Contains("full")""", true)]
    [InlineData("""each.DeadLetterError?.StartsWith(prefix) == true""", true)]
    [InlineData("""Failure!.Message.ToLowerInvariant().AsSpan().IndexOf(words)""", true)]
    [InlineData("""$"{host.GetProperty("problem")}".Contains(words)""", true)]
    [InlineData("""int.Parse(error.Message.Split(' ')[2])""", true)]
    [InlineData("""Regex.IsMatch(refusal, pattern)""", true)]
    [InlineData("""reason != $"{name} is full" """, true)]
    [InlineData("""report is { Problem: "it is starting" }""", true)]
    [InlineData("""e.Message is not (null or "it is starting")""", true)]
    [InlineData("""e.Message switch { "it is full" => 1, _ => 0 }""", true)]
    [InlineData("""$"{e.Message.TrimEnd('.')}. Retry." """, false)]
    [InlineData("""e.Message.Split('\n')""", false)]
    [InlineData("""e.Reason == RefusalReason.Protected""", false)]
    [InlineData("""topic.Name.StartsWith("__")""", false)]
    public void The_check_recognizes_a_use(string code, bool isUse) =>
        Assert.Equal(isUse, UsesIn(SyntaxFactory.ParseExpression(code)).Any());

    private static IEnumerable<SyntaxNode> UsesIn(SyntaxNode root) => root.DescendantNodesAndSelf().Where(node =>
        node switch
        {
            InvocationExpressionSyntax call => IsSearch(call),
            BinaryExpressionSyntax { OperatorToken.Text: "==" or "!=" or "is" } both =>
                (IsErrorText(both.Left) && IsPhrase(both.Right)) || (IsErrorText(both.Right) && IsPhrase(both.Left)),
            ConstantPatternSyntax pattern => IsPhrase(pattern.Expression) && IsErrorText(InputOf(pattern)),
            CaseSwitchLabelSyntax label => IsPhrase(label.Value) && IsErrorText(InputOf(label)),
            _ => false,
        });

    private static bool IsSearch(InvocationExpressionSyntax call)
    {
        (string method, ExpressionSyntax? receiver) = Parts(call);
        ExpressionSyntax? first = call.ArgumentList.Arguments.FirstOrDefault()?.Expression;

        // Printing a text line by line does not depend on its words.
        return RegexSearches.Contains(method) ? IsErrorText(first)
            : Searches.Contains(method) && IsErrorText(receiver) && (method, $"{first}") != ("Split", @"'\n'");
    }

    private static (string Method, ExpressionSyntax? Receiver) Parts(InvocationExpressionSyntax call) =>
        call.Expression switch
        {
            MemberAccessExpressionSyntax access => (access.Name.Identifier.Text, access.Expression),
            MemberBindingExpressionSyntax binding => (
                binding.Name.Identifier.Text, call.Ancestors().OfType<ConditionalAccessExpressionSyntax>()
                    .First(access => access.WhenNotNull.Span.Contains(call.Span)).Expression),
            _ => ("", null),
        };

    private static ExpressionSyntax? InputOf(SyntaxNode pattern) => pattern.Parent switch
    {
        SubpatternSyntax property => property.ExpressionColon?.Expression,
        IsPatternExpressionSyntax test => test.Expression,
        SwitchExpressionSyntax choice => choice.GoverningExpression,
        SwitchStatementSyntax choice => choice.Expression,
        var other => other is null ? null : InputOf(other),
    };

    private static bool IsErrorText(ExpressionSyntax? value) => value switch
    {
        IdentifierNameSyntax name => ErrorName().IsMatch(name.Identifier.Text),
        MemberAccessExpressionSyntax access => IsErrorText(access.Name),
        MemberBindingExpressionSyntax binding => IsErrorText(binding.Name),
        ConditionalAccessExpressionSyntax access => IsErrorText(access.WhenNotNull),
        PostfixUnaryExpressionSyntax asserted => IsErrorText(asserted.Operand),
        ParenthesizedExpressionSyntax inner => IsErrorText(inner.Expression),
        BinaryExpressionSyntax { OperatorToken.Text: "??" } either => IsErrorText(either.Left),
        InterpolatedStringExpressionSyntax text =>
            text.Contents.OfType<InterpolationSyntax>().Any(hole => IsErrorText(hole.Expression)),
        InvocationExpressionSyntax call => Parts(call) switch
        {
            ("GetProperty", _) => ErrorName().IsMatch($"{call.ArgumentList.Arguments}".Trim('"')),
            var (method, receiver) => Conversion().IsMatch(method) && IsErrorText(receiver),
        },
        _ => false,
    };

    private static bool IsPhrase(ExpressionSyntax value) => IsPhraseLiteral(value)
        || Phrases.Contains($"{value}") || Phrases.Contains($"{value.SyntaxTree.FilePath}.{value}");

    private static bool IsPhraseLiteral(ExpressionSyntax value) => value.DescendantTokens().Any(token =>
        token.Kind() is SyntaxKind.StringLiteralToken or SyntaxKind.InterpolatedStringTextToken
        && token.ValueText.Contains(' '));

    [GeneratedRegex(
        "(message|error|reason|problem|cause|failure|refusal|detail|remedy|objection|warning|why|stderr)(text)?$",
        RegexOptions.IgnoreCase)]
    private static partial Regex ErrorName();

    [GeneratedRegex("^(AsSpan|Trim.*|To(String|Lower.*|Upper.*)|GetString)$")]
    private static partial Regex Conversion();

    [GeneratedRegex("""
        (?ix) (message|error|problem|cause|detail|remedy|refusal|warning)
            ( \??\.(includes|startsWith|endsWith|indexOf|match|matchAll|search|split)\( | \s*[=!]==?\s*["`][^"`]*\x20 )
        | \.(test|exec)\([\w.?]*(message|error|problem|cause|detail|remedy|refusal|warning)\)
        """)]
    private static partial Regex ScriptUse();
}
