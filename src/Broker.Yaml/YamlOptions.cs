namespace Broker.Yaml;

/// <summary>How <see cref="YamlSyntax"/> reads a file.</summary>
/// <param name="ExpandedSize">The limit on characters and values together, with every alias expanded.</param>
internal sealed record YamlOptions(int ExpandedSize)
{
    /// <summary>Called for every value. It throws to stop the parser.</summary>
    public Action? CheckMemory { get; init; }

    /// <summary>
    /// For scenario files, whose values are shell commands: tabs stay, tags are ignored, and every scalar keeps its
    /// text, so none is null. An alias may also precede its anchor.
    /// </summary>
    public bool IsVerbatim { get; init; }
}
