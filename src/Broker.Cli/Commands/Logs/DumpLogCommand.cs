using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Storage;
using Broker.Storage.Inspection;

namespace Broker.Cli.Commands.Logs;

/// <summary><c>broker log dump DIR</c>: lists the entries of a data directory offline, a line each.</summary>
internal sealed class DumpLogCommand : Command
{
    private readonly Argument<string> _directory = new("directory")
    {
        Description = "A stopped broker's data directory, or a topic or partition directory in it",
    };

    public DumpLogCommand()
        : base("dump", "List the entries of a data directory offline")
    {
        Arguments.Add(_directory);
        Options.Add(CommonOptions.Format());
        SetAction(Run);
    }

    private void Run(ParseResult parsed)
    {
        using var files = new PosixFileSystem();
        OutputFormat format = parsed.GetFormat();
        foreach ((string partition, DumpedEntry? entry, LogProblem? problem) in
            LogDump.Read(files, parsed.GetRequiredValue(_directory)))
        {
            JsonObject json = new()
            {
                ["partition"] = partition,
                ["entry"] = JsonValue.Create(entry, JsonTypes.Default.DumpedEntry),
                ["problem"] = JsonValue.Create(problem, JsonTypes.Default.LogProblem),
            };
            format.Print(new(
                json,
                entry is null ? $"{partition} {problem}" : $"{partition} {Text(entry)}")
            { IsLine = true });
        }
    }

    private static string Text(DumpedEntry entry) => string.Create(CultureInfo.InvariantCulture,
        $"index {entry.Index} term {entry.Term} {entry.Kind} offset {entry.Offset}+{entry.Span} " +
        $"time {entry.MaxTimestamp} {entry.Bytes} bytes at {entry.File}:{entry.Position}")
        + (entry.Detail is null ? "" : $" {entry.Detail}");
}
