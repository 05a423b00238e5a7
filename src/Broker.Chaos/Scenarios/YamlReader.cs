using System.Globalization;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Protocol.Input;
using Broker.Yaml;
using Node = Broker.Yaml.Node;

namespace Broker.Chaos.Scenarios;

/// <summary>Reads typed values from a scenario file, and collects each mistake with its line.</summary>
internal sealed class YamlReader(string path)
{
    private const int MaxBytes = 1 << 20;

    private static readonly YamlOptions Options = new(ExpandedSize: 64 << 20) { IsVerbatim = true };

    private readonly List<(long Line, string Text)> _errors = [];

    /// <exception cref="ClusterException">The file is missing, or is not one YAML document.</exception>
    /// <exception cref="InputException">The file is not text.</exception>
    public Node Load()
    {
        if (!Path.Exists(path))
            throw new ClusterException($"the scenario file {path} does not exist");
        using Stream file = SmallFile.Open(path);
        byte[] bytes = SmallFile.Read(file, MaxBytes)
            ?? throw new ClusterException($"{path} exceeds {MaxBytes >> 20} MiB, the limit for a scenario; split it");
        string text = InputText.Decode(bytes, path);

        // Web pages and word processors indent with no-break spaces, which YAML takes for text.
        string[] lines = text.ReplaceLineEndings("\n").Split('\n');
        int indented = Array.FindIndex(lines, line => line.TrimStart(' ') is ['\u00A0', ..]);
        if (indented >= 0)
            throw new ClusterException($"{path}:{indented + 1}: indent with spaces, not no-break spaces");

        return Parse(text, lines).Where(root => !IsNull(root)).ToArray() switch
        {
            [] => throw new ClusterException($"{path}:1: the file is empty; a scenario needs steps"),
            [var root] => root,
            [_, var second, ..] => throw new ClusterException($"{Where(second)}: use one document per file"),
        };
    }

    public string Where(Node node) => $"{path}:{node.Line}";

    public void Error(Node node, string text) => _errors.Add((node.Line, text));

    /// <exception cref="ClusterException">Lists all mistakes.</exception>
    public void ThrowIfInvalid()
    {
        string[] errors =
            [.. _errors.Distinct().OrderBy(error => error.Line).Select(error => $"{path}:{error.Line}: {error.Text}")];
        if (errors.Length > 0)
            throw new ClusterException(errors is [var one] ? one : $"invalid scenario\n{string.Join('\n', errors)}");
    }

    /// <summary>The entries of a mapping. A node that is absent or has no value has none.</summary>
    /// <param name="keys">The allowed keys; empty for any.</param>
    public Dictionary<string, Node> Map(Node? node, string what, params string[] keys)
    {
        Dictionary<string, Node> entries = [];
        if (node is { Members: null } && !IsNull(node))
            Error(node, $"{what} must have 'key: value' entries{(keys is [] ? "" : $": {string.Join(", ", keys)}")}");
        foreach ((string name, int line, Node value) in node?.Members ?? [])
        {
            if (keys.Length > 0 && !keys.Contains(name))
                _errors.Add((line, $"unknown key '{name}' in {what}; use {string.Join(", ", keys)}"));
            else if (!entries.TryAdd(name, value))
                _errors.Add((line, $"Duplicate key '{name}' in {what}"));
        }

        return entries;
    }

    public string? Text(Node? node, string key)
    {
        if (node is { Text: { } text } && !IsNull(node))
            return text;
        if (node is not null)
            Error(node, node.Text is not null ? $"{key} has no value" : $"{key} must be a single value");
        return null;
    }

    public TimeSpan? Time(Node? node, string key)
    {
        if (Text(node, key) is not { } text)
            return null;
        if (Duration.TryParse(text, out TimeSpan time))
            return time;
        Error(node!, $"{key}: '{text}' is not a duration; use {Duration.Allowed}");
        return null;
    }

    public double? Number(Node? node, string key, double min, double max, bool isWhole = true)
    {
        if (Text(node, key) is not { } text)
            return null;
        if (double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
            && number >= min && number <= max && (!isWhole || double.IsInteger(number)))
        {
            return number;
        }

        Error(node!, $"{key}: '{text}' is not a {(isWhole ? "whole " : "")}number from {min} to {max}");
        return null;
    }

    private static bool IsNull(Node node) => node is { IsQuoted: false, Text: "" or "~" or "null" };

    private List<Node> Parse(string text, string[] lines)
    {
        try
        {
            return YamlSyntax.Parse(text, Options);
        }
        catch (SyntaxException invalid) when (invalid.InnerException is { } cause)
        {
            long line = invalid.ParserLine ?? invalid.Line;
            int tabbed = Array.FindIndex(lines, each => each.TrimStart(' ').StartsWith('\t') && each.Trim() != "") + 1;
            throw new ClusterException(tabbed > 0
                ? $"{path}:{tabbed}: indent with spaces, not tabs"
                : $"{path}:{line}: invalid YAML: {cause.Message.TrimEnd('.')}. "
                    + "Check the indentation, and put text that contains : # { or [ in single quotes.");
        }
        catch (SyntaxException invalid)
        {
            throw new ClusterException($"{path}:{invalid.Line}: {invalid.Message}");
        }
    }
}
