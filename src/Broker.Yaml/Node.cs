using YamlDotNet.Core;

namespace Broker.Yaml;

/// <summary>A YAML or JSON value: text, a list, a mapping, or null if it is none of them.</summary>
internal sealed record Node(int Line)
{
    /// <summary>A setup file nests AMQP arguments, which have up to 32 levels, in its sections and entries.</summary>
    public const int MaxDepth = 40;

    public string? Text { get; init; }

    /// <summary>Whether the text is a string even if it looks like a number or a boolean.</summary>
    public bool IsQuoted { get; init; }

    public List<Node>? Items { get; init; }

    public List<Member>? Members { get; init; }

    public bool IsNull => this is { Text: null, Items: null, Members: null };
}

internal sealed record Member(string Key, int Line, Node Value);

internal sealed class SyntaxException(long line, string message, Exception? cause = null)
    : Exception(message, cause)
{
    public int Line { get; } = (int)line;

    /// <summary>The line that the parser's own message refers to; null if it has none.</summary>
    public long? ParserLine => (InnerException as YamlException)?.Start.Line;
}
