using System.Text.RegularExpressions;

namespace Broker.Server.Configuration;

/// <summary>One login module of a JAAS configuration. A class, so that it prints no passwords.</summary>
internal sealed partial class JaasEntry(string module)
{
    /// <summary>The class name without its package.</summary>
    public string Module => module;

    public Dictionary<string, string> Options { get; } = new(StringComparer.Ordinal);

    /// <summary>Null unless the text is one or more of <c>Module flag name="value" … ;</c>.</summary>
    public static List<JaasEntry>? Parse(string text)
    {
        List<JaasEntry> entries = [];
        foreach (string[] words in Split(Tokens(text), ";"))
        {
            if (words.Length < 2 || words.Length % 3 != 2)
                return null;

            var entry = new JaasEntry(words[0].Split('.')[^1]);
            foreach (string[] option in words[2..].Chunk(3))
            {
                if (option[1] != "=")
                    return null;
                entry.Options[Unquote(option[0])] = Unquote(option[2]);
            }

            entries.Add(entry);
        }

        return entries.Count > 0 ? entries : null;
    }

    /// <summary>The entries of each <c>[listener.]KafkaServer { … };</c> section of a JAAS file.</summary>
    public static IEnumerable<(string Listener, string Entries)> ServerSections(string content)
    {
        const string Server = "KafkaServer";
        foreach (string[] section in Split(Tokens(content), "}"))
        {
            if (section.SkipWhile(word => word == ";").ToArray() is [var name, "{", .. var body]
                && name.EndsWith(Server, StringComparison.Ordinal))
            {
                yield return (name[..^Server.Length].TrimEnd('.'), string.Join(' ', body));
            }
        }
    }

    public static string Option(string name, string value) => $"{Quote(name)}={Quote(value)}";

    private static string Quote(string text) => $"\"{Special().Replace(text, @"\$0")}\"";

    private static string Unquote(string word) =>
        word is ['"' or '\'', .. var inner, _] ? Escape().Replace(inner, "$1") : word;

    private static IEnumerable<string> Tokens(string text) =>
        Token().Matches(text).Where(match => !match.Groups["comment"].Success).Select(match => match.Value);

    private static IEnumerable<string[]> Split(IEnumerable<string> tokens, string separator)
    {
        List<string> part = [];
        foreach (string token in tokens.Append(separator))
        {
            if (token != separator)
                part.Add(token);
            else if (part.Count > 0)
            {
                yield return [.. part];
                part.Clear();
            }
        }
    }

    [GeneratedRegex("""(?<comment>//[^\n]*|/\*(?s:.*?)\*/)|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|[^\s=;{}"']+|\S""")]
    private static partial Regex Token();

    [GeneratedRegex(@"[""\\]")]
    private static partial Regex Special();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
