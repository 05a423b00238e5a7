using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

namespace Broker.Tidy.Tests;

/// <summary>Messages use the terms of Kafka's documentation, because operators search for those.</summary>
public sealed class WordingTests
{
    private static readonly (Regex Phrase, string Term)[] Glossary =
    [
        Entry("wish(es)?", "request"),
        Entry("answer(s|ed)?", "response, respond"),
        Entry("patience|in vain", "timeout"),
        Entry("(is|are|was|not) told", "report, notify"),
        Entry("under way", "in flight, in progress"),
        Entry("(go|goes) by", "use"),
        Entry("share[sd]? out", "assign"),
        Entry("judge[sd]?", "validate"),
        Entry("mend(s|ed)?", "fix"),
        Entry("anew", "again, install a snapshot"),
        Entry("filled again", "re-replicated"),
        Entry("damaged?", "corrupt"),
        Entry("room", "disk space"),
        Entry("found(ed|ing)", "bootstrap"),
        Entry("orderly stop|farewell", "controlled shutdown"),
        Entry("hand(s|ed)? over", "leadership transfer"),
        Entry("processor time", "CPU time"),
        Entry("newer (group )?protocol", "consumer protocol"),
    ];

    [Fact]
    public void Messages_use_standard_terms() => Report.None(
        from file in Repository.Sources.Where(file => file.IsInSource)
        from token in file.Unit.DescendantTokens()
        from advice in Check(token)
        select $"{file.At(token.Parent!)}: {advice}",
        "messages use the terms of Kafka's documentation");

    [Theory]
    [InlineData("\"The log is damaged.\"", 1)]
    [InlineData("$\"No room on {broker}: no answer\"", 2)]
    [InlineData("\"\"\"a move is under way\"\"\"", 1)]
    [InlineData("\"damaged\"", 0)]
    [InlineData("\"see damaged/ and metadata.founding.level: {Damage}\"", 0)]
    [InlineData("$\"the recommended {room} bytes\"", 0)]
    public void Prose_is_checked_and_names_are_not(string literal, int findings) =>
        Assert.Equal(findings, SyntaxFactory.ParseExpression(literal).DescendantTokens().SelectMany(Check).Count());

    // Paths, config keys and log placeholders are names that programs depend on.
    private static (Regex, string) Entry(string phrase, string term) =>
        (new Regex($@"(?<![\w./{{-])({phrase})(?![\w/}}]|\.\w)", RegexOptions.IgnoreCase), term);

    private static IEnumerable<string> Check(SyntaxToken token) => !IsProse(token)
        ? []
        : from entry in Glossary
          let match = entry.Phrase.Match(token.ValueText)
          where match.Success
          select $"replace '{match.Value}' with: {entry.Term}";

    private static bool IsProse(SyntaxToken token) =>
        token.Kind() is SyntaxKind.StringLiteralToken or SyntaxKind.InterpolatedStringTextToken
            or SyntaxKind.SingleLineRawStringLiteralToken or SyntaxKind.MultiLineRawStringLiteralToken
            or SyntaxKind.Utf8StringLiteralToken
        && token.ValueText.Contains(' ', StringComparison.Ordinal);
}
