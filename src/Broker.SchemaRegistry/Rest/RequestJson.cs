using System.Text.Json;
using Broker.Schemas;
using static Broker.SchemaRegistry.RegistryException;

namespace Broker.SchemaRegistry.Rest;

/// <summary>Reads request bodies. A null member counts as absent, and unknown members are ignored.</summary>
internal static class RequestJson
{
    private const int MaxMetadataLength = 16 << 10;
    private const int MaxReferenceNameLength = 1024;

    /// <summary>Ignoring these would silently drop what a client relies on, such as encryption rules.</summary>
    private static readonly string[] UnsupportedConfigs =
    [
        "alias", "compatibilityGroup", "defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet",
    ];

    public static SchemaRequest ReadSchema(JsonElement body)
    {
        if (!IsEmpty(Member(body, "ruleSet")))
            throw new RegistryException(InvalidSchema, "Rule sets are not supported. Remove 'ruleSet'.");
        if (!SchemaFormats.TryParse(Text(body, "schemaType", InvalidSchema), out SchemaFormat format))
            throw new RegistryException(InvalidSchema, "'schemaType' must be AVRO, PROTOBUF or JSON.");

        string text = Text(body, "schema", InvalidSchema) is { Length: > 0 } given
            ? given
            : throw new RegistryException(InvalidSchema, "Empty schema. Send its text as the string 'schema'.");
        return new SchemaRequest(format, text)
        {
            References = Member(body, "references") switch
            {
                null => [],
                { ValueKind: JsonValueKind.Array } all when all.GetArrayLength() <= SchemaLimits.MaxReferences =>
                    [.. all.EnumerateArray().Select(ReadReference)],
                _ => throw new RegistryException(
                    InvalidSchema, $"'references' must be an array of at most {SchemaLimits.MaxReferences} objects."),
            },
            Metadata = ReadMetadata(Member(body, "metadata")),
            Id = Number(body, "id") is > 0 and int id ? id : null,
            Version = Number(body, "version") is > 0 and int version ? version : null,
        };
    }

    public static SubjectConfig ReadConfig(JsonElement body, string subject)
    {
        if (Array.Find(UnsupportedConfigs, name => !IsEmpty(Member(body, name))) is { } unsupported)
            throw new RegistryException(NotPermitted, $"The config '{unsupported}' is not supported.");

        var config = new SubjectConfig(subject)
        {
            Normalize = Flag(body, "normalize"),
            ValidateFields = Flag(body, "validateFields"),
            IsLenient = Member(body, "compatibilityPolicy") is null
                ? null
                : Choice(body, "compatibilityPolicy", ConfigNames.Policies, InvalidCompatibility) == 1,
        };
        string name = Member(body, "compatibility") is null && Member(body, "compatibilityLevel") is not null
            ? "compatibilityLevel"
            : "compatibility";
        return Member(body, name) is null && config.HasConfig
            ? config
            : config with
            {
                Compatibility = (CompatibilityLevel)Choice(body, name, ConfigNames.Levels, InvalidCompatibility),
            };
    }

    public static RegistryMode ReadMode(JsonElement body) =>
        (RegistryMode)Choice(body, "mode", ConfigNames.Modes, InvalidMode);

    /// <summary>Whether stored metadata has all these properties.</summary>
    public static bool HasProperties(string metadata, IEnumerable<(string? Key, string? Value)> wanted)
    {
        using JsonDocument document = JsonDocument.Parse(metadata);
        return Member(document.RootElement, "properties") is { } properties && wanted.All(each =>
            Member(properties, each.Key ?? "") is { ValueKind: JsonValueKind.String } value
            && value.ValueEquals(each.Value));
    }

    private static ReferenceInfo ReadReference(JsonElement reference) =>
        Text(reference, "name", InvalidSchema) is { Length: > 0 and <= MaxReferenceNameLength } name
        && Text(reference, "subject", InvalidSchema) is { Length: > 0 and <= MaxReferenceNameLength } subject
            ? new ReferenceInfo(name, subject, Number(reference, "version") ?? RegistryService.Latest)
            : throw new RegistryException(
                InvalidSchema, $"A reference needs a name and a subject of 1 to {MaxReferenceNameLength} characters.");

    // Sorted and without empty members, so that equal metadata of different clients is equal text.
    private static string? ReadMetadata(JsonElement? metadata)
    {
        string? text = IsEmpty(metadata) ? null : Canonical(metadata!.Value);
        return text is null || (text.Length <= MaxMetadataLength && text[0] == '{')
            ? text
            : throw new RegistryException(
                InvalidSchema, $"'metadata' must be an object of at most {MaxMetadataLength} characters.");

        static string Canonical(JsonElement value) => value.ValueKind switch
        {
            JsonValueKind.Object => '{' + string.Join(',', value.EnumerateObject()
                .Where(member => member.Value.ValueKind == JsonValueKind.String || !IsEmpty(member.Value))
                .OrderBy(member => member.Name, StringComparer.Ordinal)
                .Select(member => $"{Quote(member.Name)}:{Canonical(member.Value)}")) + '}',
            JsonValueKind.Array => $"[{string.Join(',', value.EnumerateArray().Select(Canonical))}]",
            JsonValueKind.String => Quote(value.GetString()!),
            _ => value.GetRawText(),
        };

        static string Quote(string value) => $"\"{JsonEncodedText.Encode(value)}\"";
    }

    private static bool IsEmpty(JsonElement? element) => element is not { } value || value.ValueKind switch
    {
        JsonValueKind.Null => true,
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.Object => value.EnumerateObject().All(member => IsEmpty(member.Value)),
        _ => false,
    };

    private static JsonElement? Member(JsonElement parent, string name) => parent.ValueKind == JsonValueKind.Object
        && parent.TryGetProperty(name, out JsonElement value) && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    private static string? Text(JsonElement parent, string name, int error) => Member(parent, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } value => value.GetString(),
        _ => throw new RegistryException(error, $"'{name}' must be a JSON string."),
    };

    private static bool? Flag(JsonElement parent, string name) => Member(parent, name)?.ValueKind switch
    {
        null => null,
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => throw new RegistryException(InvalidCompatibility, $"'{name}' must be true or false."),
    };

    private static int? Number(JsonElement parent, string name) => Member(parent, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } value when value.TryGetInt32(out int number) => number,
        _ => throw new RegistryException(InvalidSchema, $"'{name}' must be a 32-bit whole number."),
    };

    private static int Choice(JsonElement body, string name, string[] allowed, int error) =>
        Array.IndexOf(allowed, Text(body, name, error)?.ToUpperInvariant()) is >= 0 and int index
            ? index
            : throw new RegistryException(error, $"'{name}' must be one of {string.Join(", ", allowed)}.");
}
