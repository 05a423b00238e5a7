using System.CommandLine;
using Broker.Cli.Input;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Subjects;

/// <summary>A command of <c>broker schema</c>.</summary>
internal abstract class SchemaCommand : ResultCommand
{
    private readonly Option<string?> _registry = RegistryConnection.Option();

    protected SchemaCommand(string name, string description)
        : base(name, description)
    {
        Options.Add(_registry);
    }

    public static Command Group() => new("schema", "List, register, check, delete and import schemas")
    {
        new ListSchemasCommand(),
        new GetSchemaCommand(),
        new RegisterSchemaCommand(),
        new CheckSchemaCommand(),
        new ConfigureSchemaCommand(),
        new DeleteSchemaCommand(),
        new ImportSchemasCommand(),
    };

    protected static Argument<string?> OptionalSubject(string description) =>
        new("subject") { Description = description, Arity = ArgumentArity.ZeroOrOne };

    protected static async Task RequireWritableAsync(
        ISchemaRegistryClient registry, string? subject, CancellationToken token) => Preflight.Require(
        await registry.GetModeAsync(subject, token: token)
            is not (RegistryMode.ReadOnly or RegistryMode.ReadOnlyOverride),
        ErrorCode.PolicyViolation, $"{subject ?? "the registry"} is read-only");

    /// <summary>The registry's API cannot validate a change, so the brokers check the permission.</summary>
    protected static async Task RequirePermissionAsync(
        Preflight check, RegistryConnection connection, AclOperation operation, string? subject)
    {
        if (!connection.SharesLogin)
            check.Warn($"this registry cannot check your permission on {subject ?? "its settings"}");
        else if (subject is null)
            await check.RequireClusterAsync(operation);
        else
            await check.RequirePermissionAsync(operation, ProposedChange.Subject, subject);
    }

    /// <summary>Validate all options before using the connection.</summary>
    protected abstract Task<Result?> ExecuteAsync(
        RegistryConnection connection, ParseResult parsed, CancellationToken token);

    protected sealed override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        using RegistryConnection connection = RegistryOf(client, parsed.GetValue(_registry));
        return await ExecuteAsync(connection, parsed, token);
    }
}
