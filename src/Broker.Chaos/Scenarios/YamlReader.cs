using System.Globalization;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Broker.Chaos.Scenarios;

/// <summary>Reads typed values from a YAML file, and collects each mistake with its line.</summary>
internal sealed class YamlReader(string path)
{
    private const int MaxBytes = 1 << 20;

    private readonly List<(long Line, string Text)> _errors = [];

    /// <exception cref="ClusterException">The file is missing, or is not one YAML document.</exception>
    public YamlNode Load()
    {
        if (!Path.Exists(path) || Directory.Exists(path))
            throw new ClusterException($"the scenario file {path} does not exist");
        using StreamReader file = new(path);
        char[] buffer = new char[MaxBytes];
        string text = new(buffer, 0, file.ReadBlock(buffer));
        if (text.Length == MaxBytes || text.Contains('\0', StringComparison.Ordinal))
            throw new ClusterException($"{path}: expected a YAML file in UTF-8 of less than 1 MiB");

        // Web pages and word processors indent with no-break spaces, which YAML takes for text.
        string[] lines = text.ReplaceLineEndings("\n").Split('\n');
        int indented = Array.FindIndex(lines, line => line.TrimStart(' ') is ['\u00A0', ..]);
        if (indented >= 0)
            throw new ClusterException($"{path}:{indented + 1}: indent with spaces, not no-break spaces");

        YamlStream stream = [];
        Parser parser = new(new StringReader(text));
        try
        {
            stream.Load(parser);
        }
        catch (Exception invalid) when (invalid is YamlException or InvalidOperationException or ArgumentException)
        {
            long line = (invalid as YamlException)?.Start.Line ?? parser.Current?.End.Line ?? 1;
            int tabbed = Array.FindIndex(lines, each => each.TrimStart(' ').StartsWith('\t') && each.Trim() != "") + 1;
            throw new ClusterException(tabbed > 0
                ? $"{path}:{tabbed}: indent with spaces, not tabs"
                : $"{path}:{line}: invalid YAML: {invalid.Message.TrimEnd('.')}. "
                    + "Check the indentation, and put text that contains : # { or [ in single quotes.");
        }

        return stream.Documents.Select(document => document.RootNode).Where(root => !IsNull(root)).ToArray() switch
        {
            [] => throw new ClusterException($"{path}:1: the file is empty; a scenario needs steps"),
            [var root] => root,
            [_, var second, ..] => throw new ClusterException($"{Where(second)}: use one document per file"),
        };
    }

    public string Where(YamlNode node) => $"{path}:{node.Start.Line}";

    public void Error(YamlNode node, string text) => _errors.Add((node.Start.Line, text));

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
    public Dictionary<string, YamlNode> Map(YamlNode? node, string what, params string[] keys)
    {
        Dictionary<string, YamlNode> entries = [];
        if (node is not (null or YamlMappingNode) && !IsNull(node))
            Error(node, $"{what} must have 'key: value' entries{(keys is [] ? "" : $": {string.Join(", ", keys)}")}");
        if (node is not YamlMappingNode map)
            return entries;
        foreach ((YamlNode key, YamlNode value) in map.Children)
        {
            string name = (key as YamlScalarNode)?.Value ?? "";
            if (keys.Length > 0 && !keys.Contains(name))
                Error(key, $"unknown key '{name}' in {what}; use {string.Join(", ", keys)}");
            else if (!entries.TryAdd(name, value))
                Error(key, $"'{name}' appears twice in {what}");
        }

        return entries;
    }

    public string? Text(YamlNode? node, string key)
    {
        if (node is YamlScalarNode { Value: { } text } && !IsNull(node))
            return text;
        if (node is not null)
            Error(node, node is YamlScalarNode ? $"{key} has no value" : $"{key} must be a single value");
        return null;
    }

    public TimeSpan? Time(YamlNode? node, string key)
    {
        if (Text(node, key) is not { } text)
            return null;
        if (Duration.TryParse(text.Trim(), out TimeSpan time))
            return time;
        Error(node!, $"{key}: '{text}' is not a duration; use {Duration.Allowed}");
        return null;
    }

    public double? Number(YamlNode? node, string key, double min, double max, bool isWhole = true)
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

    private static bool IsNull(YamlNode node) =>
        node is YamlScalarNode { Style: ScalarStyle.Plain or ScalarStyle.Any, Value: null or "" or "~" or "null" };
}
