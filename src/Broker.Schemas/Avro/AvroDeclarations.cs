using System.Text.Json;

namespace Broker.Schemas;

/// <summary>The text of a named type.</summary>
/// <param name="Wrapper">The object around it in which Apache.Avro for .NET puts its logical type.</param>
internal sealed record AvroDeclaration(
    string FullName, SchemaJson Document, JsonElement Json, JsonElement? Wrapper = null);

/// <summary>The named types of a schema and its references by full name. Valid until the parser is disposed.</summary>
internal sealed class AvroDeclarations : Dictionary<string, AvroDeclaration>
{
    /// <summary>The declaration that a name or a definition stands for. Null for a type without a name.</summary>
    public AvroDeclaration? Find(JsonElement type, string space)
    {
        if (type.ValueKind == JsonValueKind.String && type.GetString() is { } name && !AvroParser.IsPrimitive(name))
        {
            return this.GetValueOrDefault(AvroParser.Qualify(name, space)) ?? this.GetValueOrDefault(name);
        }

        return AvroParser.KindOf(type) is "record" or "error" or "enum" or "fixed"
            ? this[AvroParser.FullNameOf(type, space)]
            : null;
    }
}
