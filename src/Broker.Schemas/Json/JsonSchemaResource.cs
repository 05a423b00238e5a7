using System.Text.Json;

namespace Broker.Schemas;

internal enum JsonDraft
{
    Draft4,
    Draft6,
    Draft7,
    Draft2019,
    Draft2020,
}

/// <summary>A document, or a part of one with its own $id: what the URL in a $ref names.</summary>
internal sealed class JsonSchemaResource(SchemaJson json, JsonElement root, string url, JsonDraft draft)
{
    /// <summary>The base of documents without an absolute $id. It is only a name, and is never contacted.</summary>
    public const string LocalUrl = "schema://local/";

    public SchemaJson Json { get; } = json;

    public JsonElement Root { get; } = root;

    public string Url { get; } = url;

    public JsonDraft Draft { get; } = draft;

    public Dictionary<string, JsonElement> Anchors { get; } = [];

    /// <summary>The names of $dynamicAnchor, and the empty name for $recursiveAnchor.</summary>
    public HashSet<string> DynamicAnchors { get; } = [];

    public static JsonDraft DraftOf(JsonElement schema, JsonDraft inherited)
    {
        string name = schema.ValueKind == JsonValueKind.Object && schema.TryGetProperty("$schema", out var value) &&
            value.ValueKind == JsonValueKind.String
            ? value.GetString()!
            : "";
        return Has("draft-04") ? JsonDraft.Draft4 : Has("draft-06") ? JsonDraft.Draft6
            : Has("draft-07") ? JsonDraft.Draft7 : Has("2019-09") ? JsonDraft.Draft2019
            : Has("2020-12") ? JsonDraft.Draft2020 : inherited;

        bool Has(string draft) => name.Contains(draft, StringComparison.Ordinal);
    }

    /// <summary>The absolute form of a URL without a fragment, or null if it is invalid or too long.</summary>
    public static string? Resolve(string baseUrl, string url)
    {
        try
        {
            return url.Length <= SchemaLimits.MaxNameLength && Uri.TryCreate(new Uri(baseUrl), url, out var result) &&
                result.AbsoluteUri is { Length: <= SchemaLimits.MaxNameLength } absolute
                ? absolute
                : null;
        }
        catch (UriFormatException)
        {
            return null;
        }
    }

    public static (string Url, string Fragment) Split(string reference) => reference.IndexOf('#') is >= 0 and int hash
        ? (reference[..hash], Uri.UnescapeDataString(reference[(hash + 1)..]))
        : (reference, "");

    /// <summary>The value that an anchor or a JSON pointer names.</summary>
    public JsonElement? Find(string fragment)
    {
        if (fragment is not ("" or ['/', ..]))
        {
            return Anchors.TryGetValue(fragment, out var anchored) ? anchored : null;
        }

        var value = Root;
        foreach (string segment in fragment.Split('/').Skip(1))
        {
            if (!Json.TryGetMember(value, segment.Replace("~1", "/").Replace("~0", "~"), out value))
            {
                return null;
            }
        }

        return value;
    }
}
