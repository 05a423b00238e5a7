namespace Broker.Chaos.Reports;

/// <param name="Text">Printable, and of a limited length.</param>
internal sealed record LogLine(string File, int Number, string Text)
{
    public override string ToString() => $"{File}:{Number}: {Text}";
}

/// <summary>The lines of the program's logs that mention a record.</summary>
/// <param name="Lines">The first and the last of them.</param>
/// <param name="IsPartial">Whether a log was too large to be searched to its end.</param>
internal sealed record LogExcerpt(IReadOnlyList<LogLine> Lines, int Count, bool IsPartial)
{
    public string Introduce() =>
        (IsPartial ? "The start of the program's log" : "The program's log")
        + (Count == 0 ? " does not mention it."
            : Count == Lines.Count ? " mentions it:"
            : $" mentions it in {Text.Of(Count)} lines. The first and the last are:");
}
