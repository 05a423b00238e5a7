namespace Broker.Cli.Output;

/// <summary>The only code that depends on a command's <see cref="OutputFormat"/>.</summary>
internal static class Renderer
{
    /// <summary>The writer for progress and advice: standard error if standard output is a JSON document.</summary>
    public static TextWriter ProgressWriter(this OutputFormat format) =>
        format == OutputFormat.Json ? Console.Error : Console.Out;

    public static void Print(this OutputFormat format, Result result)
    {
        if (format == OutputFormat.Text)
            Array.ForEach(result.Text, block => block?.Write());
        else if (result.WriteJson is { } write)
            Console.WriteLine(write());
        else if (result is { Value: { } line, IsLine: true })
            Console.WriteLine(Json.Line(line));
        else if (result.Value is { } document)
            LineWriter.PrintDocument(Json.Document(document));

        foreach (string warning in result.Warnings.OfType<string>())
            Console.Error.WriteLine(warning);
    }
}
