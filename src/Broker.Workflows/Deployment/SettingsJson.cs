using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Protocol.Input;

namespace Broker.Workflows.Deployment;

/// <summary>A <c>broker.json</c> that can be edited and compared by key. Nested objects become dotted keys.</summary>
internal sealed class SettingsJson
{
    private readonly JsonObject _values = new(new JsonNodeOptions { PropertyNameCaseInsensitive = true });

    public IEnumerable<string> Keys => _values.Select(each => each.Key);

    /// <summary>The value as text, with commas between the items of a list. Null if the key is not set.</summary>
    public string? this[string key] => _values[key] is JsonArray items
        ? string.Join(',', items.Select(item => $"{item}"))
        : _values[key]?.ToString();

    /// <exception cref="UsageException">The content is not a JSON object.</exception>
    public static SettingsJson Parse(string path, byte[] content)
    {
        JsonDocumentOptions options = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };
        SettingsJson settings = new();
        try
        {
            settings.Add("", JsonNode.Parse(InputText.Decode(content, path), documentOptions: options) as JsonObject
                ?? throw new JsonException("It is not an object."));
            return settings;
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            throw new UsageException($"{path} is not a JSON configuration. Correct the file: {e.Message}");
        }
    }

    /// <summary>Null removes the key.</summary>
    public void Set(string key, JsonNode? value)
    {
        if (value is null)
            _values.Remove(key);
        else
            _values[key] = value;
    }

    public IEnumerable<string> Differences(SettingsJson other) =>
        Keys.Union(other.Keys, StringComparer.OrdinalIgnoreCase).Where(key => this[key] != other[key]);

    public byte[] ToBytes() => Encoding.UTF8.GetBytes(_values.ToJsonString(new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    }) + "\n");

    private void Add(string prefix, JsonObject members)
    {
        foreach ((string key, JsonNode? value) in members)
        {
            if (value is JsonObject nested)
                Add($"{prefix}{key}.", nested);
            else
                Set(prefix + key, value?.DeepClone());
        }
    }
}
