using System.Globalization;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// Reads logical types. The specification says to ignore an invalid one, so its schema stays valid. But the author
/// still means an amount by "12.50", so the type gets an <see cref="AvroIntent"/>.
/// </summary>
internal static class AvroLogicalTypes
{
    private const string ConnectDecimal = "org.apache.kafka.connect.data.Decimal";

    /// <summary>What Confluent's converter assumes.</summary>
    private const int DefaultConnectPrecision = 64;

    /// <summary>The types that each logical type is valid on.</summary>
    private static readonly Dictionary<string, AvroKind[]> Kinds = new()
    {
        ["decimal"] = [AvroKind.Bytes, AvroKind.Fixed],
        ["big-decimal"] = [AvroKind.Bytes],
        ["uuid"] = [AvroKind.String, AvroKind.Fixed],
        ["duration"] = [AvroKind.Fixed],
        ["date"] = [AvroKind.Int],
        ["time-millis"] = [AvroKind.Int],
        ["time-micros"] = [AvroKind.Long],
        ["timestamp-millis"] = [AvroKind.Long],
        ["timestamp-micros"] = [AvroKind.Long],
        ["timestamp-nanos"] = [AvroKind.Long],
        ["local-timestamp-millis"] = [AvroKind.Long],
        ["local-timestamp-micros"] = [AvroKind.Long],
        ["local-timestamp-nanos"] = [AvroKind.Long],
    };

    private static readonly Dictionary<string, string> Spellings = Kinds.Keys.ToDictionary(Simplify);

    /// <summary>The valid logical type in the attributes of a type, or null.</summary>
    public static AvroLogicalType? Of(JsonElement json, AvroKind kind)
    {
        string name = TextOf(json, "logicalType");
        return !Kinds.GetValueOrDefault(name, []).Contains(kind) ? null
            : name != "decimal" ? new(name)
            : AvroParser.Integer(json, "precision") is int precision and > 0 &&
                ScaleOf(json) is int scale and >= 0 && scale <= precision ? new(name, precision, scale)
            : null;
    }

    /// <summary>What a type's own attributes mean if they are not a valid logical type, or null.</summary>
    public static AvroIntent? Malformed(JsonElement json, AvroType type)
    {
        bool hasDigits = AvroParser.Integer(json, "precision") > 0 && json.TryGetProperty("scale", out _);
        string? name = NameIn(json) ?? (hasDigits ? "decimal" : null);
        if (name is null || (type.Logical is not null && (name != "duration" || type.Size == 12)))
        {
            return null;
        }

        var intent = TextOf(json, "connect.name") == ConnectDecimal
            ? OfConnect(json)
            : new(new(name), ProblemOf(json, name, type.Kind));
        return Concerns(intent, type) ? intent : null;
    }

    /// <summary>What attributes mean in a place where Avro ignores them, or null.</summary>
    public static AvroIntent? Misplaced(JsonElement json, string place) => NameIn(json) is { } name
        ? new(
            Of(json, AvroKind.Fixed) ?? new(name),
            $"Avro ignores the logical type {name} on the {place}. Move its attributes into the definition of the " +
            "value's type")
        : null;

    /// <summary>The intent of a field's value, or null.</summary>
    public static AvroIntent? OfField(AvroType record, JsonElement field) =>
        record.FullName is "io.debezium.data.VariableScaleDecimal" && TextOf(field, "name") == "value"
            ? new(new("decimal"), "these bytes are a decimal's unscaled value. Escape each byte")
            : Misplaced(field, "field");

    /// <summary>False where a value has one reading, as an amount in a string, or a UUID's text in bytes.</summary>
    public static bool Concerns(AvroIntent intent, AvroType type) => intent.Logical.Name switch
    {
        "uuid" => type.Size == 16,
        "decimal" or "big-decimal" or "duration" => type.Kind is AvroKind.Bytes or AvroKind.Fixed,
        _ => type.Kind is AvroKind.Int or AvroKind.Long,
    };

    private static string? NameIn(JsonElement json)
    {
        foreach (var each in json.EnumerateObject())
        {
            if (each.Value.ValueKind == JsonValueKind.String && Simplify(each.Name) == "logicaltype" &&
                Spellings.TryGetValue(Simplify(each.Value.GetString()!), out string? name))
            {
                return name;
            }
        }

        return TextOf(json, "connect.name") == ConnectDecimal ? "decimal" : null;
    }

    private static string ProblemOf(JsonElement json, string name, AvroKind kind) => name switch
    {
        _ when TextOf(json, "logicalType") != name =>
            $"the schema's logical type is missing or misspelled. Give the type \"logicalType\": \"{name}\"",
        "decimal" when AvroParser.Integer(json, "precision") is not > 0 =>
            "the schema's decimal has no valid precision. Set \"precision\" to a positive integer without quotes",
        "decimal" => "the schema's decimal has an invalid scale. Set \"scale\" to an integer from 0 to the precision",
        _ => $"Avro ignores the logical type {name} on this {NameOf(kind)} type. Change the type to " + name switch
        {
            "duration" => "a fixed of size 12",
            _ => NameOf(Kinds[name][0]),
        },
    };

    /// <summary>Unlike Avro, Kafka Connect allows a scale that is negative or above the precision.</summary>
    private static AvroIntent OfConnect(JsonElement json)
    {
        json.TryGetProperty("connect.parameters", out var parameters);
        return Parameter("scale") is int scale and >= -Amount.MaxDigits and <= Amount.MaxDigits
            ? new(new("decimal", Parameter("connect.decimal.precision") ?? DefaultConnectPrecision, scale), null)
            : new(new("decimal"), "the schema's decimal has no valid scale. Set \"scale\" in \"connect.parameters\"");

        int? Parameter(string key) =>
            int.TryParse(TextOf(parameters, key), CultureInfo.InvariantCulture, out int number) ? number : null;
    }

    /// <summary>A scale such as "2" or 2.0 is malformed too, but has only one meaning.</summary>
    private static int? ScaleOf(JsonElement json) => TextOf(json, "scale") is not { Length: > 0 } text ? 0
        : int.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out int scale) ? scale
        : null;

    private static string TextOf(JsonElement json, string key) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(key, out var value) ? value.ToString() : "";

    private static string NameOf(AvroKind kind) => kind.ToString().ToLowerInvariant();

    private static string Simplify(string name) => name.Trim().Replace("-", "").Replace("_", "").ToLowerInvariant();
}
