using System.Buffers;
using System.Text.Json;

namespace Broker.Client.SchemaRegistry.Rest;

/// <summary>The JSON of the REST API. Readers ignore unknown properties and throw if one is missing or wrong.</summary>
internal static class RestJson
{
    // In the order of their enums.
    private static readonly string[] Types = ["AVRO", "PROTOBUF", "JSON"];
    private static readonly string[] Modes = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"];
    private static readonly string[] Levels =
        ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

    public static IReadOnlyList<string> Strings(JsonElement json) => [.. json.EnumerateArray().Select(Text)];

    public static IReadOnlyList<int> Numbers(JsonElement json) => [.. json.EnumerateArray().Select(n => n.GetInt32())];

    public static IReadOnlyList<SubjectVersion> Uses(JsonElement json) =>
        [.. json.EnumerateArray().Select(use => new SubjectVersion(Subject(use), Version(use)))];

    public static IReadOnlyList<ListedVersion> Listed(JsonElement json) =>
    [
        .. json.EnumerateArray().Select(each => new ListedVersion(Subject(each), Version(each), Id(each))
        {
            Aliases = Optional(each, "aliases") is { } aliases ? Strings(aliases) : [],
        }),
    ];

    public static int Id(JsonElement json) => json.GetProperty("id").GetInt32();

    public static RegisteredSchema Registered(JsonElement json) =>
        new(Subject(json), Version(json), Id(json), Schema(json))
        {
            Metadata = RawIfUsed(json, "metadata"),
            RuleSet = RawIfUsed(json, "ruleSet"),
        };

    public static SchemaDefinition Schema(JsonElement json) =>
        new((SchemaType)(IndexOf(json, "schemaType", Types) ?? 0), Text(json.GetProperty("schema")))
        {
            References = Optional(json, "references") is { } all ? [.. all.EnumerateArray().Select(Reference)] : [],
        };

    public static CompatibilityResult Compatibility(JsonElement json) => new(
        json.GetProperty("is_compatible").GetBoolean(), Optional(json, "messages") is { } all ? Strings(all) : [])
    {
        Incompatibilities = Optional(json, "incompatibilities") is { } found
            ? [.. found.EnumerateArray().Select(Incompatibility)]
            : [],
    };

    public static CompatibilityLevel? Level(JsonElement json) =>
        (CompatibilityLevel?)IndexOf(json, "compatibilityLevel", Levels);

    public static IReadOnlyDictionary<string, string> Config(JsonElement json) => json.EnumerateObject()
        .Where(each => !IsEmpty(each.Value)).DistinctBy(each => each.Name).ToDictionary(
            each => each.Name,
            each => each.Value.ValueKind == JsonValueKind.String ? Text(each.Value) : each.Value.GetRawText());

    public static RegistryMode? Mode(JsonElement json) => (RegistryMode?)IndexOf(json, "mode", Modes);

    public static (int Code, string? Message) Error(JsonElement json) =>
        (json.GetProperty("error_code").GetInt32(), Optional(json, "message")?.GetString());

    public static byte[] Write(CompatibilityLevel level) =>
        WriteObject(json => json.WriteString("compatibility", NameOf((int)level, Levels)));

    public static byte[] WriteConfig(string name, string value) => WriteObject(json =>
    {
        if (bool.TryParse(value, out bool flag))
            json.WriteBoolean(name, flag);
        else
            json.WriteString(name, value);
    });

    public static byte[] Write(RegistryMode mode) =>
        WriteObject(json => json.WriteString("mode", NameOf((int)mode, Modes)));

    public static byte[] Write(SchemaDefinition schema, RegisteredSchema? imported = null) => WriteObject(json =>
    {
        json.WriteString("schema", schema.Text);
        json.WriteString("schemaType", NameOf((int)schema.Type, Types));
        json.WriteStartArray("references");
        foreach (SchemaReference reference in schema.References)
        {
            json.WriteStartObject();
            json.WriteString("name", reference.Name);
            json.WriteString("subject", reference.Subject);
            json.WriteNumber("version", reference.Version);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (imported is null)
            return;
        json.WriteNumber("id", imported.Id);
        json.WriteNumber("version", imported.Version);
        WriteRaw(json, "metadata", imported.Metadata);
        WriteRaw(json, "ruleSet", imported.RuleSet);
    });

    private static void WriteRaw(Utf8JsonWriter json, string name, string? value)
    {
        if (value is null)
            return;
        json.WritePropertyName(name);
        json.WriteRawValue(value);
    }

    private static string? RawIfUsed(JsonElement json, string name) =>
        Optional(json, name) is { } value && !IsEmpty(value) ? value.GetRawText() : null;

    private static bool IsEmpty(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().All(property => IsEmpty(property.Value)),
        JsonValueKind.Array => json.GetArrayLength() == 0,
        _ => json.ValueKind == JsonValueKind.Null,
    };

    private static SchemaIncompatibility Incompatibility(JsonElement json) => new(
        Optional(json, "field")?.GetString() ?? "",
        Text(json.GetProperty("reason")),
        Optional(json, "version")?.GetInt32());

    private static SchemaReference Reference(JsonElement json) =>
        new(Text(json.GetProperty("name")), Subject(json), Version(json));

    private static string Subject(JsonElement json) => Text(json.GetProperty("subject"));

    private static int Version(JsonElement json) => json.GetProperty("version").GetInt32();

    private static string Text(JsonElement json) => json.GetString() ?? throw new FormatException("a string is null");

    private static JsonElement? Optional(JsonElement json, string name) =>
        json.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : null;

    private static int? IndexOf(JsonElement json, string property, string[] names)
    {
        if (Optional(json, property)?.GetString() is not { } name)
            return null;
        int index = Array.IndexOf(names, name);
        return index >= 0 ? index : throw new FormatException($"{property} '{name}' is unknown");
    }

    private static string NameOf(int value, string[] names) => (uint)value < (uint)names.Length
        ? names[value]
        : throw new ArgumentOutOfRangeException(nameof(value), value, "the enum has no such member");

    private static byte[] WriteObject(Action<Utf8JsonWriter> writeProperties)
    {
        ArrayBufferWriter<byte> bytes = new();
        using (Utf8JsonWriter json = new(bytes))
        {
            json.WriteStartObject();
            writeProperties(json);
            json.WriteEndObject();
        }

        return bytes.WrittenSpan.ToArray();
    }
}
