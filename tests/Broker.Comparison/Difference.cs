using System.Text.RegularExpressions;

namespace Broker.Comparison;

/// <summary>An intended difference from Kafka, and one row of the compatibility page.</summary>
/// <remarks>It has no rules if no sequence shows it.</remarks>
internal sealed record Difference(string Requests, string Behavior, string Reason, params Rule[] Rules);

/// <summary>Its patterns are regular expressions over the text of an exchange.</summary>
/// <param name="Request">Must match at the start of the API's name, its version and the request.</param>
internal abstract record Rule(string Request)
{
    /// <summary>The clusters have different states afterwards, so the sequence ends.</summary>
    public bool Diverges { get; init; }

    /// <summary>Returns the two responses without this difference.</summary>
    public (string Kafka, string Own) Apply(string request, string kafka, string own) =>
        Regex.IsMatch(request, $"^(?:{Request})") ? Apply(kafka, own) : (kafka, own);

    /// <summary>Also removes the spaces that a removed field leaves.</summary>
    protected static string Replace(string text, string pattern, string replacement) =>
        Regex.Replace(Regex.Replace(text, pattern, replacement), "(?<=[{ ]) +| +(?=})", "");

    protected abstract (string Kafka, string Own) Apply(string kafka, string own);
}

/// <summary>Replaces a part of both responses, and leaves the rest to be compared.</summary>
internal sealed record Mask(string Request, string Pattern, string Replacement = "") : Rule(Request)
{
    protected override (string Kafka, string Own) Apply(string kafka, string own) =>
        (Replace(kafka, Pattern, Replacement), Replace(own, Pattern, Replacement));
}

/// <summary>Removes a part that only this broker's response has.</summary>
internal sealed record Extra(string Request, string Pattern) : Rule(Request)
{
    protected override (string Kafka, string Own) Apply(string kafka, string own) =>
        Regex.IsMatch(kafka, Pattern) ? (kafka, own) : (kafka, Replace(own, Pattern, ""));
}

/// <summary>Accepts two whole responses if each contains its pattern.</summary>
internal sealed record Pair(string Request, string Kafka, string Own) : Rule(Request)
{
    protected override (string Kafka, string Own) Apply(string kafka, string own) =>
        Regex.IsMatch(kafka, Kafka) && Regex.IsMatch(own, Own) ? ("", "") : (kafka, own);
}
