using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Workflows.Migration.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema register</c>: in the order given, so that a file can refer to an earlier one.</summary>
internal sealed class RegisterSchemaCommand : SchemaCommand
{
    private readonly SchemaFileOptions _files = new();

    public RegisterSchemaCommand()
        : base("register", "Register schema files; a schema that the subject already has keeps its version")
    {
        _files.AddTo(this);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        SchemaFile[] files = _files.Read(parsed);
        bool normalize = parsed.GetValue(_files.Normalize);
        ISchemaRegistryClient registry = await connection.GetAsync(token);
        if (await StopsAtAsync(
            $"register {string.Join(", ", files.Select(each => $"{each.Path} as {each.Subject}"))}",
            ValidateAllAsync))
        {
            return null;
        }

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
            JsonObject json = new() { ["subject"] = file.Subject, ["version"] = version, ["id"] = id };
            parsed.Print(new(json, $"{file.Subject}: version {version}, id {id}") { IsLine = true });
        }

        return null;

        async Task ValidateAllAsync(Preflight check)
        {
            foreach (SchemaFile file in files)
            {
                await RequirePermissionAsync(check, connection, AclOperation.Write, file.Subject);
                await ValidateAsync(registry, file, normalize, token);
            }
        }
    }

    private static async Task ValidateAsync(
        ISchemaRegistryClient registry, SchemaFile file, bool normalize, CancellationToken token)
    {
        SchemaDefinition schema = await file.LoadAsync(registry, token);
        await RequireWritableAsync(registry, file.Subject, token);
        if (await StoredVersion.ListLiveAsync(registry, file.Subject, token) is []
            || await registry.FindAsync(file.Subject, schema, normalize, token) is not null)
        {
            return;
        }

        var result = await registry.CheckCompatibilityAsync(file.Subject, schema, null, normalize, token);
        Preflight.Require(
            result.IsCompatible, ErrorCode.InvalidRequest,
            $"{file.Path} is incompatible with {file.Subject}: {string.Join("; ", result.Messages)}");
    }
}
