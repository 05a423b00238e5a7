using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Broker.Yaml;

/// <summary>
/// Parses YAML with anchors and merge keys. It reads the parser's events, because the library's document model limits
/// neither nesting nor the expansion of aliases.
/// </summary>
internal sealed partial class YamlSyntax
{
    /// <summary>Each pass resolves one more level of aliases that precede their anchors. A scenario has five.</summary>
    private const int MaxPasses = 6;

    private readonly YamlOptions _options;
    private readonly KeyTable _keys = new();
    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, Anchor> _anchors;
    private long _size;

    /// <summary>The latest alias that needs another pass.</summary>
    private ParsingEvent? _unresolved;

    /// <summary>The greatest depth within the value that is being read, with every alias expanded.</summary>
    private int _deepest;

    private YamlSyntax(string text, YamlOptions options, Dictionary<AnchorName, Anchor> anchors) =>
        (_parser, _options, _anchors) = (new(new StringReader(text)), options, anchors);

    /// <exception cref="SyntaxException">The text is not YAML.</exception>
    public static List<Node> Parse(string text, YamlOptions options) =>
        options.IsVerbatim ? ParseVerbatim(text, options) : ParseIndented(text, options);

    private static List<Node> ParseVerbatim(string text, YamlOptions options)
    {
        Dictionary<AnchorName, Anchor> anchors = [];
        for (int pass = 1; ; pass++)
        {
            YamlSyntax syntax = new(text, options, anchors);
            List<Node> documents = syntax.ReadDocuments();
            if (syntax._unresolved is not { } alias)
                return documents;
            if (pass == MaxPasses)
                throw Error(alias, "this alias has no anchor outside itself; quote text that starts with *");
        }
    }

    private static List<Node> ParseIndented(string text, YamlOptions options)
    {
        // YAML forbids tabs as indentation. A wrong width cannot change the meaning: each key is valid at one depth.
        SyntaxException? furthest = null;
        IEnumerable<string> spellings = text.AsSpan().ContainsAny('\t', '\u00A0')
            ? ((int[])[4, 2, 8]).Select(width => WithSpaces(text, width)).Distinct()
            : [text];
        foreach (string spaced in spellings)
        {
            try
            {
                return new YamlSyntax(spaced, options, []).ReadDocuments();
            }
            catch (SyntaxException e)
            {
                furthest = furthest?.Line >= e.Line ? furthest : e;
            }
        }

        throw furthest!;
    }

    private static string WithSpaces(string text, int width) => Indentation().Replace(text, match =>
        match.Value.Replace('\u00A0', ' ').Split('\t')
            .Aggregate((left, right) => left.PadRight((left.Length / width + 1) * width) + right));

    [GeneratedRegex(@"^[ \t\u00A0]{0,64}(-[ \t\u00A0]{1,8})?([\w.]+:\u00A0)?", RegexOptions.Multiline)]
    private static partial Regex Indentation();

    private static SyntaxException Error(ParsingEvent at, string message) => new(at.Start.Line, message);

    private List<Node> ReadDocuments()
    {
        try
        {
            List<Node> documents = [];
            _parser.Consume<StreamStart>();
            while (_parser.TryConsume<DocumentStart>(out _))
            {
                documents.Add(Read(depth: 1));
                _parser.Consume<DocumentEnd>();
            }

            return documents;
        }
        catch (Exception e) when (e is YamlException or InvalidOperationException or ArgumentException)
        {
            throw new SyntaxException(
                Math.Max((e as YamlException)?.Start.Line ?? 1, _parser.Current?.End.Line ?? 1),
                "invalid YAML; check the indentation, brackets and quotes, and quote text that has * : # { or [",
                e);
        }
    }

    private Node Read(int depth)
    {
        _options.CheckMemory?.Invoke();
        if (_parser.TryConsume<AnchorAlias>(out var alias))
            return Expand(alias, depth);

        NodeEvent start = _parser.Consume<NodeEvent>();
        (int outside, _deepest) = (_deepest, 0);
        Reach(depth, start);
        if (!_options.IsVerbatim && !start.Tag.IsEmpty && start.Tag.Value.Replace("tag:yaml.org,2002:", "")
            is not ("str" or "int" or "float" or "bool" or "map" or "seq" or "merge"))
        {
            throw Error(start, "YAML tags are not supported; quote text that starts with !");
        }

        (long before, int line) = (_size, (int)start.Start.Line);
        ParsingEvent? unresolved = _unresolved;
        Anchor? shadowed = start.Anchor.IsEmpty ? null : _anchors.GetValueOrDefault(start.Anchor);
        Node node = start switch
        {
            Scalar scalar when _options.IsVerbatim =>
                new(line) { Text = scalar.Value, IsQuoted = scalar.Style != ScalarStyle.Plain },
            Scalar { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" } => new(line),
            Scalar { Style: ScalarStyle.Plain, Value: ['“' or '”' or '„' or '‘' or '’', ..] } =>
                throw Error(start, "this text is in typographic quotes; use \" or '"),
            Scalar scalar => new(line)
            {
                Text = scalar.Value,
                IsQuoted = scalar.Style != ScalarStyle.Plain || scalar.Tag == "tag:yaml.org,2002:str",
            },
            SequenceStart => new(line) { Items = ReadItems(depth + 1) },
            _ => new(line) { Members = ReadMembers(depth + 1) },
        };
        _size += 1 + (node.Text?.Length ?? 0);

        // If a value defines its own anchor again, scenarios use the inner one, and setup files the outer one.
        if (!start.Anchor.IsEmpty
            && (!_options.IsVerbatim || ReferenceEquals(shadowed, _anchors.GetValueOrDefault(start.Anchor))))
        {
            _anchors[start.Anchor] = new(node, _size - before, _deepest - depth, _unresolved == unresolved);
        }

        _deepest = Math.Max(_deepest, outside);
        return node;
    }

    private Node Expand(AnchorAlias alias, int depth)
    {
        Anchor? anchor = _anchors.GetValueOrDefault(alias.Value);
        if (anchor is not { IsResolved: true })
        {
            _unresolved = _options.IsVerbatim
                ? alias
                : throw Error(alias, "this alias has no anchor above it; quote text that starts with *");
            return new((int)alias.Start.Line) { Text = "" };
        }

        Reach(depth + anchor.Height, alias);
        return (_size += anchor.Size) <= _options.ExpandedSize
            ? anchor.Node with { Line = (int)alias.Start.Line }
            : throw Error(alias, $"aliases expand the file to more than {_options.ExpandedSize >> 20} MiB; use fewer");
    }

    private void Reach(int level, ParsingEvent at) => _deepest = level <= Node.MaxDepth
        ? Math.Max(_deepest, level)
        : throw Error(at, $"values are nested more than {Node.MaxDepth} deep");

    private List<Node> ReadItems(int depth)
    {
        List<Node> items = [];
        while (!_parser.TryConsume<SequenceEnd>(out _))
            items.Add(Read(depth));
        return items;
    }

    /// <summary>Only an alias is read at its parent's depth, because anything else must limit the recursion.</summary>
    private int MergedLevels() => _parser.Accept<AnchorAlias>(out _) ? 1 : 0;

    private List<Member> ReadMembers(int depth)
    {
        List<Member> members = [], merged = [];
        HashSet<string>? earlier = null;
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            // A merge adds no level, so a chain of them may be of any length.
            Node key = Read(depth);
            bool isMerge = key is { Text: "<<", IsQuoted: false };
            Node value = Read(isMerge ? depth - MergedLevels() : depth);
            if (!isMerge)
            {
                string name = key.Text ?? throw new SyntaxException(key.Line, "a key must be text");
                members.Add(new(_keys.Share(name), key.Line, value));
                continue;
            }

            earlier ??= [];
            foreach (Node source in value.Items ?? [value])
            {
                List<Member> added = source.Members ?? throw new SyntaxException(key.Line, "<< needs a mapping");
                merged.AddRange(added.Where(member => !earlier.Contains(member.Key)));
                earlier.UnionWith(added.Select(member => member.Key));
            }
        }

        if (merged is [])
            return members;
        HashSet<string> own = [.. members.Select(member => member.Key)];
        return [.. members, .. merged.Where(member => !own.Contains(member.Key))];
    }

    /// <param name="IsResolved">False if the value contains an alias that needs another pass.</param>
    private sealed record Anchor(Node Node, long Size, int Height, bool IsResolved);
}
