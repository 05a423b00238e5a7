using System.Runtime.CompilerServices;
using System.Text.Json;
using Avro;

namespace Broker.Client.SchemaRegistry.Avro;

/// <summary>Which of a reader's types and fields receive a writer's, by the Avro specification.</summary>
internal static class AvroResolution
{
    private static readonly ConditionalWeakTable<NamedSchema, string[]> Aliases = [];

    public static Schema Underlying(Schema schema) => (schema as LogicalSchema)?.BaseSchema ?? schema;

    /// <summary>The reader's type, or its best branch, for a type that is not a union; null if none fits.</summary>
    public static Schema? Match(Schema writer, Schema reader)
    {
        if (reader is not UnionSchema union)
            return Rank(writer, reader) > 0 ? reader : null;
        (Schema? best, int bestRank) = (null, 0);
        for (int index = 0; index < union.Count; index++)
        {
            if (Rank(writer, union[index]) is int rank && rank > bestRank)
                (best, bestRank) = (union[index], rank);
        }

        return best;
    }

    /// <summary>The reader's field for a writer's; null if it is skipped.</summary>
    public static Field? Match(Field written, RecordSchema writer, RecordSchema reader) =>
        reader.TryGetField(written.Name, out Field? field)
        || (reader.TryGetFieldAlias(written.Name, out field) && !writer.Contains(field.Name))
            ? field
            : null;

    /// <summary>3 for the same type, 2 for another name of it, 1 for a promotion, and 0 for a mismatch.</summary>
    private static int Rank(Schema writer, Schema reader) => (Underlying(writer), Underlying(reader)) switch
    {
        (NamedSchema from, NamedSchema to) => from.GetType() != to.GetType() ? 0
            : from.Fullname == to.Fullname ? 3
            : from.Name == to.Name || Aliases.GetValue(to, AliasesOf).Contains(from.Name) ? 2
            : 0,
        var (from, to) when from.Tag == to.Tag => 3,
        var (from, to) => IsPromotion(from.Tag, to.Tag) ? 1 : 0,
    };

    private static bool IsPromotion(Schema.Type from, Schema.Type to) => (from, to) is
        (Schema.Type.Int, Schema.Type.Long or Schema.Type.Float or Schema.Type.Double)
        or (Schema.Type.Long, Schema.Type.Float or Schema.Type.Double)
        or (Schema.Type.Float, Schema.Type.Double)
        or (Schema.Type.String, Schema.Type.Bytes)
        or (Schema.Type.Bytes, Schema.Type.String);

    // Apache.Avro shows a type's aliases only in its JSON.
    private static string[] AliasesOf(NamedSchema schema)
    {
        using JsonDocument json = JsonDocument.Parse(schema.ToString(), new() { MaxDepth = 1000 });
        return json.RootElement.TryGetProperty("aliases", out JsonElement aliases)
            ? [.. aliases.EnumerateArray().Select(alias => alias.GetString()!.Split('.')[^1])]
            : [];
    }
}
