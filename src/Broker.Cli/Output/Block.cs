using System.Diagnostics.CodeAnalysis;

namespace Broker.Cli.Output;

/// <summary>A part of a result's text: a line, a table, or a report with a layout of its own.</summary>
internal class Block(Action write)
{
    [return: NotNullIfNotNull(nameof(line))]
    public static implicit operator Block?(string? line) => line is null ? null : new(() => Console.WriteLine(line));

    public void Write() => write();
}
