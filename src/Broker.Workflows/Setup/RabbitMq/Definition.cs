using System.Text.Json;
using System.Text.RegularExpressions;
using Broker.Workflows.Setup.Files;
using Broker.Yaml;

namespace Broker.Workflows.Setup.RabbitMq;

/// <summary>An object in a definitions file. Reading a value of the wrong type reports a problem.</summary>
/// <param name="host">The virtual host of entries that name none.</param>
internal sealed class Definition(Node node, string what, string host, Problems problems)
{
    private static readonly TimeSpan MatchTimeout = TimeSpan.FromSeconds(2);

    public Member[] Members { get; } = [.. new EntryReader(problems).MembersOf(node, what)];

    public int Line => node.Line;

    public string Host => Text("vhost") ?? host;

    public string Name => Required("name");

    /// <summary>Null if the key is missing, or its value is null or an empty list or object.</summary>
    public Node? this[string key] =>
        Array.Find(Members, each => each.Key == key)?.Value is { IsNull: false, Items: not [], Members: not [] } value
            ? value
            : null;

    public string? Text(string key)
    {
        if (this[key] is { Text: null })
            Report(key, "must be a single value");
        return this[key]?.Text;
    }

    public string Required(string key)
    {
        if (this[key] is null)
            Report(key, "is missing");
        return Text(key) ?? "";
    }

    public Definition Child(string key) => new(this[key] ?? new(Line), key, Host, problems);

    public Definition[] List(string key)
    {
        if (this[key] is { Items: null })
            Report(key, "must be a list");
        return [.. (this[key]?.Items ?? []).Select(item => new Definition(item, $"an entry of {key}", Host, problems))];
    }

    public Dictionary<string, JsonElement> Table(string key)
    {
        string? text = ArgumentTable.Read(this[key] ?? new(Line));
        if (text is null)
            Report(key, $"must be {ArgumentTable.Type.Expected}");
        return ArgumentTable.Parse(text);
    }

    /// <summary>As in RabbitMQ, the pattern may match any part of a name.</summary>
    public Func<string, bool> Pattern(string key)
    {
        string text = Required(key);
        Regex? pattern = null;
        return name =>
        {
            try
            {
                // .NET would give a POSIX class another meaning.
                if (!text.Contains(":]]", StringComparison.Ordinal) && !text.Contains("[[:", StringComparison.Ordinal))
                    return (pattern ??= new(text, RegexOptions.None, MatchTimeout)).IsMatch(name);
            }
            catch (Exception e) when (e is ArgumentException or RegexMatchTimeoutException)
            {
                // Reported below.
            }

            throw new SyntaxException(this[key]!.Line, $"the regular expression '{text}' cannot be read; simplify it");
        };
    }

    public void Report(string key, string mistake) => problems.Add(this[key]?.Line ?? Line, $"'{key}' {mistake}");
}
