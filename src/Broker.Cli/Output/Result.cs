using System.Text.Json.Nodes;

namespace Broker.Cli.Output;

/// <summary>What a command has found or done, in both output formats. The <see cref="Renderer"/> prints one.</summary>
internal sealed record Result
{
    /// <param name="json">Null if only the text has this part, such as a plan that precedes a long change.</param>
    /// <param name="text">A null block is left out.</param>
    public Result(JsonNode? json, params Block?[] text) => (Value, Text) = (json, text);

    /// <param name="report">Prints text that has a layout of its own.</param>
    public Result(JsonNode? json, Action report)
        : this(json, new Block(report))
    {
    }

    public JsonNode? Value { get; }

    /// <summary>Replaces <see cref="Value"/> where the JSON is laid out elsewhere, or is costly to build.</summary>
    public Func<string>? WriteJson { get; init; }

    public Block?[] Text { get; init; }

    /// <summary>Whether it is one of a series, so that its JSON takes a single line.</summary>
    public bool IsLine { get; init; }

    /// <summary>These lines follow on standard error, in either format.</summary>
    public IEnumerable<string?> Warnings { get; init; } = [];
}
