namespace Broker.Cli.Output;

/// <summary>Who reads what a command prints.</summary>
internal enum OutputFormat
{
    Text,
    Json,
}

internal static class OutputFormatExtensions
{
    /// <summary>The writer for progress and advice: standard error if standard output is a JSON document.</summary>
    public static TextWriter ProgressWriter(this OutputFormat format) =>
        format == OutputFormat.Json ? Console.Error : Console.Out;
}
