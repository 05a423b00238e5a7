using System.Diagnostics.CodeAnalysis;

namespace Broker.Cli.Output;

/// <summary>A part of a result's text: a line, a table, or a report with a layout of its own.</summary>
internal class Block(Action write)
{
    [return: NotNullIfNotNull(nameof(line))]
    public static implicit operator Block?(string? line) => line is null ? null : new(() => Console.WriteLine(line));

    /// <summary>Lines that each start with the label, such as <c>note</c>.</summary>
    public static Block Of(string label, IEnumerable<string> lines) => new(() =>
    {
        foreach (string line in lines)
            Console.WriteLine($"{label}: {line}");
    });

    public void Write() => write();
}
