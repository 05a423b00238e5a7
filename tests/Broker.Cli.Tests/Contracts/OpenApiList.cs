using System.Text.Json.Nodes;

namespace Broker.Cli.Tests.Contracts;

/// <summary>An OpenAPI document as one line for each value, without the texts for people.</summary>
internal static class OpenApiList
{
    public static IEnumerable<string> Lines(JsonNode document) =>
        document.AsObject().Where(part => part.Key != "info").SelectMany(part => Flatten(part.Value, part.Key));

    private static IEnumerable<string> Flatten(JsonNode? node, string path) => node switch
    {
        JsonObject members => members
            .Where(member => member is not { Key: "description" or "summary", Value: JsonValue })
            .SelectMany(member => Flatten(member.Value, $"{path} {member.Key}"))
            .DefaultIfEmpty(path),
        JsonArray types when path.EndsWith(" type", StringComparison.Ordinal) =>
            [$"{path} = {string.Join('|', types.Select(type => $"{type}").Order(StringComparer.Ordinal))}"],
        JsonArray items => items
            .SelectMany(item => Flatten(item, item is JsonObject named ? $"{path} {named["name"]}".TrimEnd() : path))
            .DefaultIfEmpty(path),
        _ => [$"{path} = {node ?? "null"}"],
    };
}
