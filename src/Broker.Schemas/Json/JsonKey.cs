using System.Text;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>A text that two JSON values share exactly if JSON Schema counts them as equal.</summary>
internal static class JsonKey
{
    /// <summary>A string is its own key, so looking one up needs no copy. Other keys start with this.</summary>
    private const char Marker = '\uD800';

    public static string Of(JsonElement value) => value.ValueKind == JsonValueKind.String
        ? value.GetString()!
        : Append(new StringBuilder().Append(Marker), value).ToString();

    private static StringBuilder Append(StringBuilder key, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.String:
                return AppendText(key, value.GetString()!);
            case JsonValueKind.Number:
                var number = JsonNumber.Of(value);
                return key.Append($"#{number.Sign},{number.Digits},{number.Magnitude},{number.Lowest};");
            case JsonValueKind.Array:
                key.Append('[');
                foreach (var item in value.EnumerateArray())
                {
                    Append(key, item);
                }

                return key.Append(']');
            case JsonValueKind.Object:
                key.Append('{');
                foreach (var property in value.EnumerateObject().OrderBy(each => each.Name, StringComparer.Ordinal))
                {
                    Append(AppendText(key, property.Name), property.Value);
                }

                return key.Append('}');
            default:
                return key.Append(value.ValueKind switch
                {
                    JsonValueKind.True => 't',
                    JsonValueKind.False => 'f',
                    _ => 'n',
                });
        }
    }

    private static StringBuilder AppendText(StringBuilder key, string text) =>
        key.Append('"').Append(text.Length).Append(':').Append(text);
}
