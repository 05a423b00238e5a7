using System.Text;
using System.Text.RegularExpressions;

namespace Broker.Server.Configuration;

/// <summary>
/// Removes secrets from diagnostics: the values of a configuration's secrets, and anything that has the form of a
/// credential. Thread-safe.
/// </summary>
internal sealed partial class SecretFilter
{
    private const string Hidden = "[hidden]";

    /// <summary>A shorter secret occurs in ordinary words, where hiding it would reveal it.</summary>
    private const int MinLength = 4;

    /// <summary>The same for a part of a value, such as "https" in a connection string.</summary>
    private const int MinPartLength = 8;

    private readonly Lazy<string[]> _secrets;

    /// <param name="settings">Settings and environment variables, secret or not.</param>
    /// <param name="readFile">Reads password files, on first use.</param>
    internal SecretFilter(IReadOnlyList<KeyValuePair<string, string>> settings, Func<string, byte[]> readFile) =>
        _secrets = new(() => [.. settings.SelectMany(each => SecretsOf(each.Key, each.Value, readFile))
            .SelectMany(each => new[] { each, Uri.EscapeDataString(each), Uri.UnescapeDataString(each) })
            .Where(each => each.Length >= MinLength).Distinct().OrderByDescending(each => each.Length)]);

    /// <summary>Knows no configuration, so it recognizes secrets only by their key or form.</summary>
    public static SecretFilter Default { get; } = new([], _ => []);

    [GeneratedRegex(
        "(passwords?|secret|token|headers|jaas.config|connection.string|user.info|[._]key|access.key.id)$",
        RegexOptions.IgnoreCase)]
    private static partial Regex SecretKey { get; }

    [GeneratedRegex("(password|secret)[._]file$", RegexOptions.IgnoreCase)]
    private static partial Regex SecretFileKey { get; }

    // User information and queries of URLs, assignments, authorization headers, JWTs and PEM keys.
    [GeneratedRegex(
        """
        (?<prefix>://)(?<secret>\S{1,2048})(?=@)
        | (?<prefix>\?)(?<=://\S{1,2048})(?<secret>[^\s"']+)
        | (?<prefix>(pass(word|phrase)|secret|token|signature|credential|(account|access|secret|api).?key
            |\bsig|\buser_\w+)
            (\ ?=\ ?|"\ ?:\ ?))("(?<secret>(\\.|[^"\\])*)"|'(?<secret>[^']*)'|(?<secret>[^\s;]+))
        | (?<prefix>\b(?-i:Bearer|Basic)\ )(?<secret>[\w+/.~=-]{8,})
        | (?<secret>\beyJ[\w-]+\.[\w-]+\.[\w-]*)
        | (?<prefix>-----BEGIN[\w\ ]*PRIVATE\ KEY-----)(?<secret>[\s\S]*?)(?=-----END|\z)
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Credential { get; }

    /// <summary>Replaces each secret in the text with <c>[hidden]</c>.</summary>
    public string Redact(string text) => Credential.Replace(
        _secrets.Value.Aggregate(text, (rest, secret) => rest.Replace(secret, Hidden, StringComparison.Ordinal)),
        "${prefix}" + Hidden);

    /// <summary>Hides the user information and the query of a URL. Other values stay as they are.</summary>
    internal static string HideInUrl(string value) =>
        value.Contains("://", StringComparison.Ordinal) ? Default.Redact(value) : value;

    /// <summary>Returns a <c>key=value</c> line for each setting, without secrets.</summary>
    public string Format(IEnumerable<KeyValuePair<string, string>> settings) => string.Concat(settings.Select(
        each => $"{each.Key}={(each.Value != "" && SecretKey.IsMatch(each.Key) ? Hidden : Redact(each.Value))}\n"));

    private static IEnumerable<string> SecretsOf(string key, string value, Func<string, byte[]> readFile)
    {
        bool isFile = SecretFileKey.IsMatch(key);
        value = isFile ? ReadOrEmpty(value, readFile) : value;
        string[] embedded = [.. Credential.Matches(value).Select(match => match.Groups["secret"].Value)];
        string[] whole = isFile || SecretKey.IsMatch(key) ? [value.Trim(), .. embedded] : embedded;
        return whole.SelectMany(each => each.Split([',', '\n', ':', '=', '&', ';'], StringSplitOptions.TrimEntries))
            .Where(part => part.Length >= MinPartLength).Concat(whole);
    }

    private static string ReadOrEmpty(string path, Func<string, byte[]> readFile)
    {
        try
        {
            return Encoding.UTF8.GetString(readFile(path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return "";
        }
    }
}
