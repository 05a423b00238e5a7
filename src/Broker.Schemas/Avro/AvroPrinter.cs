using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// Writes a valid Avro schema in one spelling. The specification's Parsing Canonical Form would not do: it drops
/// defaults, aliases and logical types, on which compatibility depends.
/// </summary>
internal sealed class AvroPrinter(JsonOutput output, bool sorted, AvroDeclarations? inlined)
{
    private readonly Utf8JsonWriter _writer = output.Writer;
    private readonly HashSet<string> _defined = [];

    /// <param name="inlined">Types to define where they are first used.</param>
    public static string Print(JsonElement schema, bool sorted, AvroDeclarations? inlined = null)
    {
        using var text = new JsonOutput();
        new AvroPrinter(text, sorted, inlined).WriteType(schema, "");
        return text.ToText();
    }

    private void WriteType(JsonElement type, string space)
    {
        if (inlined?.Find(type, space) is { } named)
        {
            WriteInlined(named, space);
        }
        else if (type.ValueKind == JsonValueKind.String)
        {
            WriteName(type.GetString()!, space);
        }
        else if (type.ValueKind == JsonValueKind.Array)
        {
            _writer.WriteStartArray();
            foreach (var branch in type.EnumerateArray())
            {
                WriteType(branch, space);
            }

            _writer.WriteEndArray();
        }
        else if (type.GetPropertyCount() == 1 ||
            (AvroParser.KindOf(type) is not ("array" or "map") &&
                inlined?.Find(type.GetProperty("type"), space) is not null))
        {
            WriteType(type.GetProperty("type"), space);
        }
        else
        {
            _writer.WriteStartObject();
            WriteAttributes(type, space);
            _writer.WriteEndObject();
        }
    }

    private void WriteName(string name, string space)
    {
        string simple = name[(name.LastIndexOf('.') + 1)..];
        bool local = space.Length > 0 && AvroParser.NamespaceOf(name) == space && !AvroParser.IsPrimitive(simple);
        _writer.WriteStringValue(local ? simple : name);
    }

    private void WriteInlined(AvroDeclaration named, string space)
    {
        if (!_defined.Add(named.FullName))
        {
            WriteName(named.FullName, space);
            return;
        }

        if (!Nesting.Allows(_writer.CurrentDepth, SchemaLimits.MaxSchemaDepth))
        {
            throw new SchemaException(
                $"With its references inlined, the schema is nested more than {SchemaLimits.MaxSchemaDepth} levels " +
                "deep. Read it with its references instead.");
        }

        _writer.WriteStartObject();
        WriteIfPresent(named.Json, "type");
        WriteNamed(named.Json, named.FullName, space);
        if (named.Wrapper is { } wrapper)
        {
            WriteOthers(wrapper, ["namespace", .. named.Json.EnumerateObject().Select(property => property.Name)]);
        }

        _writer.WriteEndObject();
    }

    private void WriteAttributes(JsonElement type, string space)
    {
        var inner = type.GetProperty("type");
        string? kind = inner.ValueKind == JsonValueKind.String ? inner.GetString() : null;
        _writer.WritePropertyName("type");
        if (kind is null)
        {
            WriteType(inner, space);
        }
        else
        {
            _writer.WriteStringValue(kind);
        }

        if (kind is "record" or "error" or "enum" or "fixed")
        {
            WriteNamed(type, AvroParser.FullNameOf(type, space), space);
        }
        else if (kind is "array" or "map")
        {
            string key = kind == "array" ? "items" : "values";
            _writer.WritePropertyName(key);
            WriteType(type.GetProperty(key), space);
            WriteOthers(type, "type", key);
        }
        else
        {
            WriteOthers(type, "type");
        }
    }

    private void WriteNamed(JsonElement type, string fullName, string space)
    {
        string kind = AvroParser.KindOf(type)!, own = AvroParser.NamespaceOf(fullName);
        _writer.WriteString("name", fullName[(fullName.LastIndexOf('.') + 1)..]);
        if (own != space)
        {
            _writer.WriteString("namespace", own);
        }

        WriteIfPresent(type, "doc");
        string body = kind switch { "enum" => "symbols", "fixed" => "size", _ => "fields" };
        if (body == "fields")
        {
            _writer.WriteStartArray(body);
            foreach (var field in type.GetProperty(body).EnumerateArray())
            {
                WriteField(field, own);
            }

            _writer.WriteEndArray();
        }
        else
        {
            WriteIfPresent(type, body);
        }

        WriteIfPresent(type, "default");
        WriteAliases(type);
        WriteOthers(type, "type", "name", "namespace", "doc", body, "default", "aliases");
    }

    private void WriteField(JsonElement field, string space)
    {
        _writer.WriteStartObject();
        WriteIfPresent(field, "name");
        _writer.WritePropertyName("type");
        WriteType(field.GetProperty("type"), space);
        WriteIfPresent(field, "doc");
        WriteIfPresent(field, "default");
        WriteAliases(field);
        WriteOthers(field, "name", "type", "doc", "default", "aliases");
        _writer.WriteEndObject();
    }

    private void WriteAliases(JsonElement json)
    {
        if (json.TryGetProperty("aliases", out var aliases) && aliases.GetArrayLength() > 0)
        {
            var names = aliases.EnumerateArray().Select(alias => alias.GetString());
            _writer.WriteStartArray("aliases");
            foreach (string? name in sorted ? names.Order(StringComparer.Ordinal) : names)
            {
                _writer.WriteStringValue(name);
            }

            _writer.WriteEndArray();
        }
    }

    private void WriteIfPresent(JsonElement json, string key)
    {
        if (json.TryGetProperty(key, out var value))
        {
            _writer.WritePropertyName(key);
            output.Copy(value, sorted);
        }
    }

    private void WriteOthers(JsonElement json, params HashSet<string> written)
    {
        var others = json.EnumerateObject().Where(property => !written.Contains(property.Name));
        foreach (var property in sorted ? others.OrderBy(other => other.Name, StringComparer.Ordinal) : others)
        {
            _writer.WritePropertyName(property.Name);
            output.Copy(property.Value, sorted);
        }
    }
}
