using System.Text.RegularExpressions;
using Broker.Metadata;

namespace Broker.Workflows.Migration;

/// <summary>The topics that move, as regular expressions that MirrorMaker reads in the same way.</summary>
internal sealed class TopicSelection
{
    /// <summary>The brokers' own state. Other names with underscores may be those of applications.</summary>
    private static readonly string[] OfBrokers =
    [
        InternalTopics.ConsumerOffsets, InternalTopics.TransactionState, InternalTopics.Schemas, "__share_group_state",
        "__remote_log_metadata", "temp-queue.*",
    ];

    /// <summary>The state of a schema registry and of MirrorMaker, which moves only if a prefix names it.</summary>
    private static readonly string[] OfTools = ["_schemas", "mm2*.internal", "*.checkpoints.internal"];

    private readonly Regex _selected;
    private readonly Regex _names;
    private HashSet<string>? _only;

    /// <param name="prefixes">Empty for all topics.</param>
    /// <param name="excluded">Names in which * matches any text.</param>
    public TopicSelection(string[] prefixes, string[] excluded)
    {
        Check("--prefix", prefixes, "._-", "the start of a topic name, without '*'");
        Check("--exclude", excluded, "._-*", "one topic name, in which '*' matches any text");
        Prefixes = prefixes;
        Included = [.. prefixes.Distinct().DefaultIfEmpty("").Select(prefix => PatternOf($"{prefix}*"))];
        var tools = OfTools.Where(name => !prefixes.Any(prefix => Regex.IsMatch(prefix, $"^{PatternOf(name)}$")));
        Excluded = [.. OfBrokers.Union(tools).Union(excluded).Select(PatternOf)];
        _names = new($"^({string.Join('|', Included)})");
        _selected = new($"^(?!({string.Join('|', Excluded)})$){_names}");
    }

    public string[] Prefixes { get; }

    public string[] Included { get; }

    public string[] Excluded { get; }

    /// <summary>The groups that are selected without a prefix, because they read the selected topics.</summary>
    public IReadOnlySet<string> Readers { get; private set; } = new HashSet<string>();

    public static string PatternOf(string name) => name.Replace(".", "[.]").Replace("*", ".*");

    public bool Includes(string topic) => _only?.Contains(topic) != false && _selected.IsMatch(topic);

    /// <summary>Narrows <see cref="Includes"/> to these topics.</summary>
    public TopicSelection Only(IEnumerable<string> topics)
    {
        var narrowed = (TopicSelection)MemberwiseClone();
        narrowed._only = [.. topics];
        return narrowed;
    }

    public TopicSelection WithReaders(IEnumerable<string> groups)
    {
        var widened = (TopicSelection)MemberwiseClone();
        widened.Readers = groups.ToHashSet();
        return widened;
    }

    public bool HasPrefix(string name) => _names.IsMatch(name);

    private static void Check(string option, string[] values, string symbols, string expected)
    {
        foreach (string value in values)
        {
            if (value is "" or ['-', '-', ..] || !value.All(c => char.IsAsciiLetterOrDigit(c) || symbols.Contains(c)))
                throw new UsageException($"{option} '{value}': expected {expected}; repeat the option for several");
        }
    }
}
