using System.Text.Json;
using Broker.SchemaRegistry.State;
using Broker.Schemas;

namespace Broker.SchemaRegistry.Rules;

/// <summary>The checks of <c>validateFields</c>: a version's metadata can reserve the names of fields.</summary>
internal static class ReservedFields
{
    private const string Property = "confluent:reserved";

    /// <param name="metadata">Of the new schema. Without any, the earlier reservations still apply.</param>
    /// <param name="earlier">The latest first.</param>
    /// <exception cref="RegistryException">A JSON property has a reserved prefix.</exception>
    public static IEnumerable<Conflict> Check(
        RegistryState state, ParsedSchema schema, string? metadata, IEnumerable<SubjectVersion> earlier)
    {
        if (schema.FieldNames.Any(name => name.StartsWith("$$", StringComparison.Ordinal)))
            throw SchemaParser.Invalid("with validateFields, no property may start with $$. Rename it.");

        SubjectVersion? previous = earlier.FirstOrDefault(each => state.Schemas[each.Id].Metadata is not null);
        string[] before = previous is null ? [] : NamesIn(state.Schemas[previous.Id].Metadata!);
        string[] now = metadata is null ? before : NamesIn(metadata);
        return
        [
            .. before.Except(now).Select(name => Of(name, $"the name is no longer reserved. Keep it in {Property}.")),
            .. now.Intersect(schema.FieldNames).Select(name => Of(name, $"{Property} has this name. Use another.")),
        ];

        Conflict Of(string name, string reason) =>
            new(previous?.Version ?? 0, IsForward: false, name, reason) { IsReservation = true };
    }

    private static string[] NamesIn(string metadata)
    {
        using JsonDocument document = JsonDocument.Parse(metadata);
        return document.RootElement.TryGetProperty("properties", out JsonElement all)
            && all.ValueKind == JsonValueKind.Object && all.TryGetProperty(Property, out JsonElement names)
                ? names.ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                : [];
    }
}
