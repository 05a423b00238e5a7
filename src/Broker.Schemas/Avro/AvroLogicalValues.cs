using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Broker.Schemas;

/// <summary>
/// The JSON spellings of logical types. Avro's own encoding writes bytes as characters, so "12.50" would also be five
/// bytes of another amount. A string therefore counts as bytes only if it does not look like such text.
/// </summary>
internal static partial class AvroLogicalValues
{
    /// <summary>The property of the object that holds bytes which look like text.</summary>
    public const string Hex = "hex";

    /// <summary>Whether the type gives its bytes a meaning.</summary>
    public static bool IsBinary(AvroType type) =>
        type is { Logical.IsAmount: true } or { Logical.Name: "uuid", Size: 16 }
            or { Logical.Name: "duration", Size: 12 } or { Intent: not null, Kind: AvroKind.Bytes or AvroKind.Fixed };

    public static bool IsHex(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object && value.GetPropertyCount() == 1 &&
        value.TryGetProperty(Hex, out var hex) && hex.ValueKind == JsonValueKind.String;

    /// <summary>Without a valid logical type, bytes are the usual form, so only a well-formed value is text.</summary>
    public static bool LooksLikeBytes(AvroType type, string text) => type switch
    {
        { Intent.Logical.Name: "uuid" } => !Guid.TryParse(text, out _),
        { Intent.Logical.Name: "duration" } => IsoTime.Period(text) is null,
        { Intent: not null } => !AmountText().IsMatch(text),
        { Logical.IsAmount: false } => text.AsSpan().ContainsAnyExceptInRange(' ', '~'),
        _ => text.Any(letter => char.IsControl(letter) && letter is not ('\t' or '\n' or '\r')) ||
            !(text.AsSpan().ContainsAnyInRange(' ', '~') || string.IsNullOrWhiteSpace(text)),
    };

    /// <summary>Also true for a string in which every character is escaped without need.</summary>
    public static bool IsByteString(AvroType type, JsonElement value) =>
        value.ValueKind == JsonValueKind.String && value.GetString() is { } text &&
        (LooksLikeBytes(type, text) || (text.Length > 0 && (type.Intent is not null || Ascii.IsValid(text)) &&
            JsonMarshal.GetRawUtf8Value(value).Length == 2 + (6L * text.Length)));

    /// <summary>The bytes of a value of a binary type, or null. A decimal is not padded to a fixed size.</summary>
    public static byte[]? ToBytes(AvroType type, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Object)
        {
            return FromHex(type, value);
        }

        if (ProblemWith(type, value) is not null)
        {
            return null;
        }

        string text = value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
        var output = new ByteWriter();
        switch (type.Meaning!.Name)
        {
            case "decimal" when Amount.Of(value)?.WithScale(type.Meaning.Scale) is { } scaled:
                return scaled.Precision <= type.Meaning.Precision ? scaled.Bytes : null;
            case "big-decimal" when Amount.Of(value) is { Bytes: var unscaled, Scale: var scale }:
                output.WriteZigZag(unscaled.Length);
                output.Write(unscaled);
                output.WriteZigZag(scale);
                return output.Written.ToArray();
            case "uuid" when Guid.TryParse(text, out var uuid):
                return uuid.ToByteArray(bigEndian: true);
            case "duration" when IsoTime.Period(text) is { } parts && parts.Max() <= uint.MaxValue:
                Array.ForEach(parts, part => output.WriteFixed32((uint)part));
                return output.Written.ToArray();
            default:
                return null;
        }
    }

    /// <summary>Null unless the bytes are a decimal that fits its type.</summary>
    public static Amount? ToAmount(AvroLogicalType? logical, ReadOnlySpan<byte> bytes)
    {
        if (logical is { IsDecimal: true })
        {
            return Amount.Of(bytes, logical.Scale) is { } found && found.Precision <= logical.Precision ? found : null;
        }

        var reader = new ByteReader(bytes);
        return logical is { IsAmount: true } && reader.TryZigZag(out long length) &&
            reader.TryTake(length, out var unscaled) && reader.TryZigZag(out long scale) && reader.Remaining == 0
            ? Amount.Of(unscaled, scale)
            : null;
    }

    /// <summary>The number for a date or time in ISO 8601. Null if the type's unit cannot hold it exactly.</summary>
    public static long? ToNumber(AvroLogicalType logical, string text)
    {
        string[] words = logical.Name.Split('-');
        if (words is ["date"])
        {
            return IsoTime.Date(text);
        }

        Int128? nanos = words[0] == "time" ? (Int128?)IsoTime.Time(text)
            : IsoTime.Timestamp(text, isLocal: words[0] == "local") is { } time
            ? ((Int128)time.Seconds * IsoTime.NanosPerSecond) + time.Nanos
            : null;
        int unit = words[^1] switch { "millis" => 1_000_000, "micros" => 1_000, _ => 1 };
        return nanos is { } exact && (Int128)(long)(exact / unit) * unit == exact ? (long)(exact / unit) : null;
    }

    /// <summary>Why a value does not fit its type, and what to write instead.</summary>
    public static Fault Mismatch(AvroType type, JsonElement value) => ProblemWith(type, value) is { } problem
        ? new($"cannot convert {Excerpt.Of(value)}: {problem}, or write " +
            (IsBinary(type) ? $"the bytes as {{\"{Hex}\": \"...\"}}." : $"a number of type {type}."))
        : Fault.Expected(Describe(type), value);

    // Such a field is printed as bytes, so "2" may be 0.50 as well as 2.
    private static string? ProblemWith(AvroType type, JsonElement value) =>
        type.Intent is { Problem: null } && value.ValueKind == JsonValueKind.String
            ? "this string could be an amount or its bytes. If you mean the amount, write a number without quotes"
            : type.Intent?.Problem;

    /// <summary>A number with any currency, short text such as "ca. 12,50", or Kafka Connect's padded base64.</summary>
    [GeneratedRegex(
        @"\A[ \t]{0,4}(?:(?:[A-Z]{3} )?[-+$£¥]{0,2}\.?[0-9][0-9 .]{0,80}(?:[eE][-+]?[0-9]+|[$£¥]| [A-Z]{3})?" +
        @"|[ -~£¥]{0,40}[0-9][.,'_][0-9][ -~£¥]{0,80}|[0-9A-Za-z+/]{2,80}[0-9A-Za-z+/=]=)[ \t\r\n]{0,4}\z")]
    private static partial Regex AmountText();

    private static string Describe(AvroType type) => type.Meaning?.Name.Split('-') switch
    {
        [.., "decimal"] => $"a number that fits {type.Meaning}, without grouping or a currency",
        ["uuid"] when IsBinary(type) => "a UUID of 32 hexadecimal digits",
        ["duration"] when IsBinary(type) => "a duration such as \"P1M2DT3.5S\"",
        ["date"] => "a date such as \"2030-01-31\", or days since 1970",
        ["time", var unit] => $"a time such as \"12:00:00\" or a number, in whole {unit}",
        ["timestamp", var unit] => $"a time with an offset such as \"2030-01-31T12:00Z\" or a number, in whole {unit}",
        ["local", _, var unit] => $"a time without an offset such as \"2030-01-31T12:00\" or a number, in whole {unit}",
        _ => type.ToString(),
    };

    private static byte[]? FromHex(AvroType type, JsonElement value)
    {
        if (!IsHex(value))
        {
            return null;
        }

        string digits = value.GetProperty(Hex).GetString()!;
        byte[] bytes = new byte[digits.Length / 2];
        return Convert.FromHexString(digits, bytes, out _, out _) == OperationStatus.Done &&
            (type.Kind == AvroKind.Bytes || bytes.Length == type.Size)
            ? bytes
            : null;
    }
}
