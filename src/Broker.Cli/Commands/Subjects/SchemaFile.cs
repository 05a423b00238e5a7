using System.Text.RegularExpressions;
using Broker.Cli.Input;
using Broker.Client.SchemaRegistry;
using Broker.Protocol.Input;
using Broker.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <param name="Version">Null for the latest.</param>
internal sealed record ReferenceSpec(string Name, string Subject, int? Version);

/// <summary>A schema file on the command line, and the subject that it is for.</summary>
internal sealed partial record SchemaFile(string Path, string Subject)
{
    /// <summary>UTF-16 takes twice the size of the schema.</summary>
    private const int MaxBytes = (2 * SchemaLimits.MaxSchemaBytes) + 2;

    /// <summary>Null: inferred from the file.</summary>
    public SchemaType? Type { get; init; }

    public IReadOnlyList<ReferenceSpec> References { get; init; } = [];

    /// <summary>Whether other files share the references, so that each takes only those that it mentions.</summary>
    public bool SharesReferences { get; init; }

    /// <summary>Avro schemas are also kept in .json files, so those are recognized by their content.</summary>
    public static SchemaType? InferType(string path, string text)
    {
        string extension = System.IO.Path.GetExtension(path).ToLowerInvariant();
        return extension == ".avsc" ? SchemaType.Avro
            : extension == ".proto" ? SchemaType.Protobuf
            : JsonSchemaMark().IsMatch(text) ? SchemaType.Json
            : AvroMark().IsMatch(text) ? SchemaType.Avro
            : extension == ".json" ? SchemaType.Json
            : ProtobufMark().IsMatch(text) ? SchemaType.Protobuf
            : null;
    }

    /// <summary>Reads the file, finds the versions of its references, and validates it.</summary>
    /// <exception cref="UsageException">The file or a reference is invalid. The message omits the path.</exception>
    public async Task<SchemaDefinition> LoadAsync(ISchemaRegistryClient registry, CancellationToken token)
    {
        try
        {
            string text = await Task.Run(Read, token).WaitAsync(token);
            SchemaType type = Type ?? InferType(Path, text)
                ?? throw new UsageException("the format is not recognized; pass --type avro, protobuf or json");
            SchemaDefinition schema = new(type, text) { References = await ResolveAsync(registry, type, text, token) };
            schema.Parse(await registry.ResolveReferencesAsync(schema, token));
            return schema;
        }
        catch (Exception e) when (e is SchemaException or InputException)
        {
            throw new UsageException(e.Message);
        }
    }

    private static async Task<SchemaReference?> FindAsync(
        ISchemaRegistryClient registry, ReferenceSpec spec, CancellationToken token)
    {
        try
        {
            RegisteredSchema found = await registry.GetVersionAsync(spec.Subject, spec.Version, token: token);
            return new SchemaReference(spec.Name, spec.Subject, found.Version);
        }
        catch (SchemaRegistryException e)
            when (e.ErrorCode is SchemaErrorCodes.SubjectNotFound or SchemaErrorCodes.VersionNotFound)
        {
            return null;
        }
    }

    private string Read()
    {
        using Stream input = Path == RecordInput.StandardInput ? Console.OpenStandardInput() : SmallFile.Open(Path);
        byte[] bytes = SmallFile.Read(input, MaxBytes) ?? throw new UsageException(
            $"a schema has at most {SchemaLimits.MaxSchemaBytes} bytes; split it, and use --reference");
        return InputText.Decode(bytes, "the file");
    }

    private async Task<List<SchemaReference>> ResolveAsync(
        ISchemaRegistryClient registry, SchemaType type, string text, CancellationToken token)
    {
        List<SchemaReference> found = [];
        foreach (ReferenceSpec spec in References.Where(spec => !SharesReferences || Mentions(type, text, spec)))
        {
            found.Add(await FindAsync(registry, spec, token) ?? throw new UsageException(
                $"--reference {spec.Name}: {spec.Subject} has no version {(object?)spec.Version ?? "yet"}; "
                + "register it first"));
        }

        // Confluent's serializers register an imported file under its path. The parser reports a missing one.
        IEnumerable<string> imports = type == SchemaType.Protobuf
            ? Import().Matches(text).Select(match => match.Groups[1].Value)
                .Where(path => path.Length > 0 && !ProtobufSchema.IsBuiltInImport(path))
            : [];
        foreach (string path in imports.Except(References.Select(spec => spec.Name)).Take(SchemaLimits.MaxReferences))
        {
            if (await FindAsync(registry, new(path, path, null), token) is { } imported)
                found.Add(imported);
        }

        return found;
    }

    // Within its namespace, an Avro type is also written without it. A JSON reference may be relative.
    private bool Mentions(SchemaType type, string text, ReferenceSpec spec)
    {
        string name = spec.Name[(spec.Name.LastIndexOf(type == SchemaType.Avro ? '.' : '/') + 1)..];
        return spec.Subject != Subject && Regex.IsMatch(text, $"""["'./]{Regex.Escape(name)}["'#]""");
    }

    [GeneratedRegex("""
        "\$schema"\s*:|"type"\s*:\s*"object"
        """)]
    private static partial Regex JsonSchemaMark();

    [GeneratedRegex("""
        "type"\s*:\s*"(record|enum|fixed)"|\A\s*["\[]
        """)]
    private static partial Regex AvroMark();

    [GeneratedRegex(@"\b((syntax|edition)\s*=|(message|enum)\s+\w+\s*\{)")]
    private static partial Regex ProtobufMark();

    // The first two alternatives skip comments.
    [GeneratedRegex("""
        //.*|/\*[\s\S]*?(?:\*/|\z)|\bimport\s*(?:(?:public|weak|option)\s*)?["']([^"'\n]+)["']
        """)]
    private static partial Regex Import();
}
