using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.Schemas;

/// <summary>The JSON strings of the well-known types. Each method returns null for a value that has none.</summary>
internal static partial class ProtoWellKnown
{
    private const long MinSeconds = -62_135_596_800;
    private const long MaxSeconds = 253_402_300_799;
    private const long MaxDuration = 315_576_000_000;
    private const int MaxNanos = 999_999_999;

    /// <summary>Whether the JSON of the message is that of its only field.</summary>
    public static bool IsTransparent(ProtoMessage type) => type.WellKnown is "Struct" or "ListValue" or "BoolValue"
        or "StringValue" or "BytesValue" or "FloatValue" or "DoubleValue" or "Int32Value" or "Int64Value"
        or "UInt32Value" or "UInt64Value";

    /// <summary>Whether it is Confluent's decimal: the bytes of the unscaled value, a precision and a scale.</summary>
    public static bool IsDecimal(ProtoMessage type) => type is
    {
        FullName: "confluent.type.Decimal",
        Fields: [{ Number: 1, TypeName: "bytes" }, { TypeName: "uint32" }, { TypeName: "int32" }],
    };

    /// <summary>Digits are valid base64, but as a decimal's bytes they would mean another amount.</summary>
    public static bool LooksLikeNumber(string base64) => Integer().IsMatch(base64);

    public static string? FormatTimestamp(long seconds, int nanos) =>
        seconds is < MinSeconds or > MaxSeconds || nanos is < 0 or > MaxNanos
            ? null
            : $"{DateTimeOffset.FromUnixTimeSeconds(seconds):s}{Fraction(nanos)}Z";

    public static string? FormatDuration(long seconds, int nanos) =>
        seconds is < -MaxDuration or > MaxDuration || nanos is < -MaxNanos or > MaxNanos ||
        Math.Sign(seconds) * Math.Sign(nanos) < 0
            ? null
            : $"{(seconds < 0 || nanos < 0 ? "-" : "")}{Math.Abs(seconds)}{Fraction(Math.Abs(nanos))}s";

    public static string? FormatMask(string[] paths)
    {
        string text = string.Join(',', paths.Select(ProtoSyntax.JsonName));
        return ParseMask(text).SequenceEqual(paths) ? text : null;
    }

    public static (long Seconds, int Nanos)? ParseTimestamp(string text) =>
        IsoTime.Timestamp(text, isLocal: false) is { Seconds: >= MinSeconds and <= MaxSeconds } time ? time : null;

    public static (long Seconds, int Nanos)? ParseDuration(string text) =>
        Duration().Match(text) is { Success: true } match &&
        long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)
            is >= -MaxDuration and <= MaxDuration and var seconds
            ? (seconds, (text[0] == '-' ? -1 : 1) * Nanos(match.Groups[2].Value))
            : null;

    public static IEnumerable<string> ParseMask(string text) => text
        .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Select(path => Capital().Replace(path, letter => "_" + letter.Value.ToLowerInvariant()));

    private static int Nanos(string digits) => int.Parse(digits.PadRight(9, '0'), CultureInfo.InvariantCulture);

    private static string Fraction(int nanos) => nanos == 0 ? ""
        : nanos % 1_000_000 == 0 ? $".{nanos / 1_000_000:D3}"
        : nanos % 1_000 == 0 ? $".{nanos / 1_000:D6}" : $".{nanos:D9}";

    [GeneratedRegex(@"^-?[0-9]+\z")]
    private static partial Regex Integer();

    [GeneratedRegex(@"^(-?[0-9]{1,12})(?:\.([0-9]{1,9}))?s\z")]
    private static partial Regex Duration();

    [GeneratedRegex("[A-Z]")]
    private static partial Regex Capital();
}
