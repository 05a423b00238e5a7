using System.Text.Json;
using Broker.Schemas;
using Broker.Server.Http;

namespace Broker.SchemaRegistry.Rest;

/// <summary>Writes response bodies.</summary>
internal static class ResponseJson
{
    public static void WriteSchema(Utf8JsonWriter json, SchemaInfo schema)
    {
        json.WriteStartObject();
        WriteMembers(json, schema);
        json.WriteEndObject();
    }

    public static void WriteVersion(Utf8JsonWriter json, VersionInfo version)
    {
        json.WriteStartObject();
        json.WriteNumber("id", version.Schema.Id);
        json.WriteString("subject", version.Subject);
        json.WriteNumber("version", version.Version);
        WriteMembers(json, version.Schema);
        if (version.IsDeleted)
            json.WriteBoolean("deleted", true);
        json.WriteEndObject();
    }

    public static void WriteUse(Utf8JsonWriter json, SubjectVersion use)
    {
        json.WriteStartObject();
        json.WriteString("subject", use.Subject);
        json.WriteNumber("version", use.Version);
        json.WriteEndObject();
    }

    /// <param name="levelName">Confluent's API names it differently in the response to an update.</param>
    public static void WriteConfig(Utf8JsonWriter json, SubjectConfig config, string levelName)
    {
        json.WriteStartObject();
        if (config.Compatibility is { } level)
            json.WriteString(levelName, level.Name());
        if (config.Normalize is { } normalize)
            json.WriteBoolean("normalize", normalize);
        if (config.ValidateFields is { } validateFields)
            json.WriteBoolean("validateFields", validateFields);
        if (config.IsLenient is { } isLenient)
            json.WriteString("compatibilityPolicy", ConfigNames.Policies[isLenient ? 1 : 0]);
        json.WriteEndObject();
    }

    public static void WriteMode(Utf8JsonWriter json, RegistryMode mode)
    {
        json.WriteStartObject();
        json.WriteString("mode", mode.Name());
        json.WriteEndObject();
    }

    public static void WriteCheck(Utf8JsonWriter json, IReadOnlyList<Conflict> conflicts, bool isVerbose)
    {
        json.WriteStartObject();
        json.WriteBoolean("is_compatible", conflicts.Count == 0);
        if (isVerbose)
        {
            json.WriteStartArray("messages");
            foreach (Conflict conflict in conflicts)
                json.WriteStringValue(conflict.ToString());
            json.WriteEndArray();
            WriteConflicts(json, conflicts);
        }

        json.WriteEndObject();
    }

    public static void WriteError(Utf8JsonWriter json, RegistryException error)
    {
        json.WriteStartObject();
        json.WriteNumber("error_code", error.Code);
        json.WriteString("message", error.Message);
        WriteConflicts(json, error.Conflicts);
        json.WriteEndObject();
    }

    private static void WriteConflicts(Utf8JsonWriter json, IReadOnlyList<Conflict> conflicts)
    {
        if (conflicts.Count == 0)
            return;

        json.WriteStartArray("incompatibilities");
        foreach (Conflict conflict in conflicts)
        {
            json.WriteStartObject();
            json.WriteString("field", conflict.Field);
            json.WriteString("reason", conflict.Reason);
            json.WriteNumber("version", conflict.Version);
            json.WriteString("direction", conflict.IsForward ? "FORWARD" : "BACKWARD");
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteMembers(Utf8JsonWriter json, SchemaInfo schema)
    {
        json.WriteString("schemaType", schema.Format.Name());
        if (schema.References.Count > 0)
        {
            json.WriteStartArray("references");
            foreach (ReferenceInfo reference in schema.References)
            {
                json.WriteStartObject();
                json.WriteString("name", reference.Name);
                json.WriteString("subject", reference.Subject);
                json.WriteNumber("version", reference.Version);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        if (schema.Metadata is { } metadata)
        {
            json.WritePropertyName("metadata");
            json.WriteRawValue(metadata);
        }

        json.WritePropertyName("schema");
        LongJsonText.Write(json, schema.Text);
    }
}
