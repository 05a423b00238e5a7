using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>Input as it appears in a message: short, and without control characters that would forge logs.</summary>
internal static class Excerpt
{
    private const int MaxLength = 80;

    public static string Of(ReadOnlySpan<char> text)
    {
        var result = new StringBuilder();
        foreach (Rune rune in text.EnumerateRunes())
        {
            if (result.Length >= MaxLength)
            {
                return result.Append("...").ToString();
            }

            result.Append(Rune.IsControl(rune) ? "?" : rune.ToString());
        }

        return result.ToString();
    }

    public static string Of(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "an array",
        _ => OfUtf8(JsonMarshal.GetRawUtf8Value(value)),
    };

    public static string OfUtf8(ReadOnlySpan<byte> text) =>
        Of(Encoding.UTF8.GetString(text[..Math.Min(text.Length, 4 * MaxLength)]));

    /// <summary>The first few of the names.</summary>
    public static string List(IEnumerable<string> names) =>
        string.Join(", ", names.Take(9).Select((name, index) => index < 8 ? Of(name) : "..."));
}
