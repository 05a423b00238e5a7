using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;
using Broker.Workflows.Migration.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema list [SUBJECT]</c>.</summary>
internal sealed class ListSchemasCommand : SchemaCommand
{
    private readonly Argument<string?> _subject = OptionalSubject("List this subject's versions");
    private readonly Option<string?> _prefix = new("--prefix") { Description = "Only subjects that start with this" };
    private readonly Option<bool> _deleted = new("--deleted") { Description = "Include what is soft-deleted" };

    public ListSchemasCommand()
        : base("list", "List the subjects, or the versions of one")
    {
        Arguments.Add(_subject);
        Options.Add(_prefix);
        Options.Add(_deleted);
    }

    protected override async Task<Result?> ExecuteAsync(
        RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        (string? subject, string? prefix) = (parsed.GetValue(_subject), parsed.GetValue(_prefix));
        if (subject is not null && prefix is not null)
            throw new UsageException("use either a subject or --prefix");
        ISchemaRegistryClient registry = await connection.GetAsync(token);
        if (subject is not null)
            return ResultOf(await StoredVersion.ReadAsync(registry, subject, parsed.GetValue(_deleted), token));

        List<string> names = [.. await registry.ListSubjectsAsync(prefix, parsed.GetValue(_deleted), token)];
        names.Sort(StringComparer.Ordinal);
        return new(names.ToJson(), [.. names]);
    }

    private static Result ResultOf(List<StoredVersion> versions)
    {
        JsonArray json = versions.Select(each => new JsonObject
        {
            ["version"] = each.Entry.Version,
            ["id"] = each.Entry.Id,
            ["type"] = each.Entry.Schema.Type.Name(),
            ["deleted"] = each.IsDeleted,
        }).ToJson();
        return new(
            json,
            new TextTable(["VERSION", "ID", "TYPE", "STATE"], versions.Select(each => new[]
            {
                $"{each.Entry.Version}", $"{each.Entry.Id}", each.Entry.Schema.Type.Name(),
                each.IsDeleted ? "deleted" : "active",
            })));
    }
}
