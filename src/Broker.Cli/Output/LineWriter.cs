using System.Text;

namespace Broker.Cli.Output;

/// <summary>
/// The console's writers. <c>WriteLine</c> prints exactly one line of <see cref="PlainText"/>, so no command has to
/// escape a name. <c>Write</c> changes nothing, and is for text that is already laid out, such as a table.
/// </summary>
internal sealed class LineWriter(TextWriter inner) : TextWriter
{
    public override Encoding Encoding => inner.Encoding;

    public static void Install()
    {
        Console.SetOut(new LineWriter(Console.Out));
        Console.SetError(new LineWriter(Console.Error));
    }

    /// <summary>Prints a user's document of several lines. A pipe or a file gets it unchanged.</summary>
    public static void PrintDocument(string text) =>
        Console.Write((Console.IsOutputRedirected ? text : PlainText.Lines(text)) + Environment.NewLine);

    public override void Write(char value) => inner.Write(value);

    public override void Write(char[] buffer, int index, int count) => inner.Write(buffer, index, count);

    public override void Write(string? value) => inner.Write(value);

    public override void WriteLine(string? value) => inner.WriteLine(PlainText.Line(value ?? ""));

    public override void WriteLine(ReadOnlySpan<char> buffer) => WriteLine(buffer.ToString());

    public override void Flush() => inner.Flush();
}
