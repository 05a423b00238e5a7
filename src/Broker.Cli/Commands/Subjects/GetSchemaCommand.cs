using System.CommandLine;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Cli.Input;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema get</c>: prints a schema in a form that can be saved and registered again.</summary>
internal sealed class GetSchemaCommand : SchemaCommand
{
    private readonly Argument<string?> _subject = OptionalSubject("The subject, such as orders-value");
    private readonly Option<int?> _version = new("--version") { Description = "Default: the latest" };
    private readonly Option<int?> _id = new("--id") { Description = "A schema id, instead of a subject" };
    private readonly Option<bool> _deleted = new("--deleted") { Description = "Also find a soft-deleted version" };

    public GetSchemaCommand()
        : base("get", "Print a schema")
    {
        Arguments.Add(_subject);
        Options.AddAll(_version, _id, _deleted);
    }

    protected override async Task<Result?> ExecuteAsync(
        RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        string? subject = parsed.GetValue(_subject);
        (int? version, int? id) = (parsed.GetAtLeast(_version, 1), parsed.GetAtLeast(_id, 1));
        if (id is null ? subject is null : subject is not null || version is not null)
            throw new UsageException("name either a subject, optionally with --version, or an --id");

        ISchemaRegistryClient registry = await connection.GetAsync(token);
        RegisteredSchema? found = subject is null
            ? null
            : await registry.GetVersionAsync(subject, version, parsed.GetValue(_deleted), token);
        SchemaDefinition schema = found?.Schema ?? await registry.GetSchemaAsync(id!.Value, token);
        JsonObject json = new()
        {
            ["subject"] = subject,
            ["version"] = found?.Version,
            ["id"] = found?.Id ?? id,
            ["type"] = schema.Type.Name(),
            ["schema"] = schema.Text,
            ["references"] = schema.References.Select(each => new JsonObject
            {
                ["name"] = each.Name,
                ["subject"] = each.Subject,
                ["version"] = each.Version,
            }).ToJson(),
        };
        return new(json, () =>
            LineWriter.PrintDocument(schema.Type == SchemaType.Protobuf ? schema.Text.TrimEnd() : Indent(schema.Text)));
    }

    private static string Indent(string text)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(text, new() { MaxDepth = SchemaLimits.MaxJsonDepth });
            using var output = new MemoryStream();
            JsonWriterOptions options =
                new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, Indented = true };
            using (var writer = new Utf8JsonWriter(output, options))
                document.WriteTo(writer);
            return Encoding.UTF8.GetString(output.ToArray());
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // Another registry may return what was registered, with comments.
            return text;
        }
    }
}
