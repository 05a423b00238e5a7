using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Input;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema register</c>: in the order given, so that a file can refer to an earlier one.</summary>
internal sealed class RegisterSchemaCommand : SchemaCommand
{
    private readonly SchemaFileOptions _files = new();

    public RegisterSchemaCommand()
        : base("register", "Register schema files; a schema that the subject already has keeps its version") =>
        _files.AddTo(this);

    protected override async Task RunAsync(RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        SchemaFile[] files = _files.Read(parsed);
        bool normalize = parsed.GetValue(_files.Normalize);
        ISchemaRegistryClient registry = await connection.GetAsync(token);
        foreach (SchemaFile file in files)
        {
            SchemaDefinition schema;
            try
            {
                schema = await file.LoadAsync(registry, token);
            }
            catch (UsageException e)
            {
                throw new UsageException($"{file.Path}: {e.Message}");
            }

            int id = await registry.RegisterAsync(file.Subject, schema, normalize, token);
            int? version = (await registry.FindAsync(file.Subject, schema, normalize, token))?.Version;
            Console.WriteLine(IsJson(parsed)
                ? Json.Line(new JsonObject { ["subject"] = file.Subject, ["version"] = version, ["id"] = id })
                : $"{file.Subject}: version {version}, id {id}");
        }
    }
}
