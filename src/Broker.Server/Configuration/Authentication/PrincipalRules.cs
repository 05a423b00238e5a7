using System.Text.RegularExpressions;

namespace Broker.Server.Configuration.Authentication;

/// <summary>Maps a certificate's subject to a user name by Kafka's <c>ssl.principal.mapping.rules</c>.</summary>
internal sealed partial class PrincipalRules
{
    private readonly List<(Regex Pattern, string Replacement, string Case)> _rules = [];

    public required string Text { get; init; }

    /// <summary>Null if the text is not a list of rules.</summary>
    public static PrincipalRules? Parse(string text)
    {
        var parsed = new PrincipalRules { Text = text };
        int end = 0;
        foreach (Match rule in Rule().Matches(text))
        {
            end += rule.Length;
            (string pattern, string replacement) = rule.Groups[1].Success
                ? (rule.Groups[1].Value, Escape().Replace(rule.Groups[2].Value, "$1"))
                : (".*", "$0");
            try
            {
                var whole = new Regex($@"\A(?:{pattern})\z", RegexOptions.NonBacktracking);
                parsed._rules.Add((whole, replacement, rule.Groups[3].Value));
            }
            catch (Exception e) when (e is ArgumentException or NotSupportedException)
            {
                return null;
            }
        }

        return end > 0 && end == text.Length ? parsed : null;
    }

    /// <summary>The result of the first rule that matches; null if none does.</summary>
    /// <param name="former">The subject as earlier releases wrote it. Their rules must give the same names.</param>
    public string? Apply(string subject, string? former = null)
    {
        foreach ((Regex pattern, string replacement, string letterCase) in _rules)
        {
            Match match = pattern.Match(former is not null && pattern.IsMatch(former) ? former : subject);
            if (!match.Success)
                continue;

            string name = match.Result(replacement);
            name = letterCase switch { "L" => name.ToLowerInvariant(), "U" => name.ToUpperInvariant(), _ => name };

            // A whole subject has Java's form. ACLs and quotas match either.
            return name == former ? subject : name;
        }

        return null;
    }

    [GeneratedRegex(@"\G\s*(?:DEFAULT|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?))\s*(?:,|\z)")]
    private static partial Regex Rule();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
