using System.Text.Json.Nodes;

namespace Broker.Workflows.Setup.Files;

/// <summary>The JSON Schema of a setup file, derived from the fields that the reader uses.</summary>
internal static class SetupSchema
{
    public static JsonObject Create()
    {
        JsonObject sections = new()
        {
            { "$schema", new JsonObject { { "type", "string" } } },
            { "version", new JsonObject { { "const", SetupFile.Version } } },
        };
        foreach ((string name, JsonNode? schema) in Mapping(FileRules.Fields)["properties"]!.AsObject())
            sections.Add(name, schema!.DeepClone());
        foreach (ResourceKind kind in ResourceKinds.All)
        {
            sections.Add(
                kind.Section,
                kind.IsSingle ? Entry(kind) : new JsonObject { { "type", OrNull("array") }, { "items", Entry(kind) } });
        }

        return new()
        {
            { "$schema", "http://json-schema.org/draft-07/schema#" },
            { "title", "A setup file for broker apply" },
            { "type", "object" },
            { "additionalProperties", false },
            { "patternProperties", new JsonObject { { "^x-", true } } },
            { "properties", sections },
        };
    }

    private static JsonObject Entry(ResourceKind kind)
    {
        JsonObject entry = Mapping(kind.Fields);
        if (kind.Configs is { } catalog)
            entry["properties"]!.AsObject().Add(EntryReader.Configs, Configs(catalog.Fields, catalog.IsComplete));
        entry.Add("additionalProperties", false);
        entry.Add("required", kind.Fields.Where(f => f.Role == FieldRole.Name).Select(f => f.Name).ToJson());
        return entry;
    }

    private static JsonObject Configs(IEnumerable<Field> fields, bool isComplete)
    {
        JsonObject configs = Mapping(fields);
        configs.Add("additionalProperties", !isComplete);
        return configs;
    }

    private static JsonObject Mapping(IEnumerable<Field> fields)
    {
        JsonObject properties = [];
        foreach (Field field in fields)
        {
            JsonObject schema = JsonNode.Parse(field.Type.Schema)!.AsObject();
            schema.Add("description", field.Description);
            properties.Add(field.Name, schema);
        }

        return new() { { "type", OrNull("object") }, { "properties", properties } };
    }

    private static JsonArray OrNull(string type) => new[] { type, "null" }.ToJson();
}
