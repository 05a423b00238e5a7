using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Broker.Yaml;

namespace Broker.Cli.Commands.Setup;

/// <summary><c>broker export</c>. What the file cannot carry over goes to standard error.</summary>
internal sealed class ExportCommand : ClientCommand
{
    private readonly ScopeOptions _scope = new();
    private readonly Option<ExportFormat> _format = new("--format")
    {
        Description = "The output format",
        DefaultValueFactory = _ => ExportFormat.Yaml,
    };

    private readonly Option<bool> _schema = new("--schema")
    {
        Description = "Print the JSON Schema of setup files instead; needs no cluster",
    };

    public ExportCommand()
        : base("export", "Print the topics, queues, configs and access rules as a setup file; also works with Kafka")
    {
        Options.AddAll([.. _scope.All, _format, _schema]);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        if (parsed.GetValue(_schema))
        {
            Console.Write($"{SetupSchema.Create()}\n");
            return;
        }

        SetupExport export = await SetupExport.ReadAsync(client, _scope.Read(parsed), token);
        JsonObject document = export.ToDocument();
        parsed.Print(new(document, () => Console.Write(YamlOutput.Of(document)))
        {
            Warnings = export.Notes.Select(note => $"note: {note}"),
        });
    }
}

internal enum ExportFormat
{
    Yaml,
    Json,
}
