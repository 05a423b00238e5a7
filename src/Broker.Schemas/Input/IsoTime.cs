using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.Schemas;

/// <summary>Dates, times and periods in ISO 8601. Each method returns null for any other text.</summary>
internal static partial class IsoTime
{
    public const long NanosPerSecond = 1_000_000_000;

    private const int SecondsPerDay = 86_400;

    /// <summary>Days since 1970.</summary>
    public static int? Date(string text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, default, out var date)
            ? date.DayNumber - DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber
            : null;

    /// <summary>Nanoseconds since midnight.</summary>
    public static long? Time(string text) => TimePattern().Match(text) is { Success: true, Groups: var parts }
        ? (Seconds(parts[1], parts[2], parts[3]) * NanosPerSecond) + Fraction(parts[4], 9)
        : null;

    /// <summary>The time since 1970. A local time must not have an offset, and any other must.</summary>
    public static (long Seconds, int Nanos)? Timestamp(string text, bool isLocal)
    {
        if (TimestampPattern().Match(text) is not { Success: true, Groups: var parts } || parts[3].Success == isLocal ||
            Date(parts[1].Value) is not { } days || Time(parts[2].Value) is not { } nanos)
        {
            return null;
        }

        long offset = (parts[3].ValueSpan is ['-', ..] ? -60 : 60) * ((60 * Number(parts[4])) + Number(parts[5]));
        return (((long)days * SecondsPerDay) + (nanos / NanosPerSecond) - offset, (int)(nanos % NanosPerSecond));
    }

    /// <summary>Months, days and milliseconds.</summary>
    public static long[]? Period(string text) => PeriodPattern().Match(text) is { Success: true, Groups: var parts }
        ?
        [
            (12 * Number(parts[1])) + Number(parts[2]),
            (7 * Number(parts[3])) + Number(parts[4]),
            (1_000 * Seconds(parts[5], parts[6], parts[7])) + Fraction(parts[8], 3),
        ]
        : null;

    private static long Number(Group digits) =>
        digits.Success ? long.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : 0;

    private static long Fraction(Group digits, int places) =>
        long.Parse(digits.Value.PadRight(places, '0'), CultureInfo.InvariantCulture);

    private static long Seconds(Group hours, Group minutes, Group seconds) =>
        (3_600 * Number(hours)) + (60 * Number(minutes)) + Number(seconds);

    [GeneratedRegex(@"^([01][0-9]|2[0-3]):([0-5][0-9])(?::([0-5][0-9])(?:\.([0-9]{1,9}))?)?\z")]
    private static partial Regex TimePattern();

    [GeneratedRegex(@"^(.{10})[Tt ]([0-9:.]{5,18})([Zz]|[+-]([01][0-9]|2[0-3])(?::?([0-5][0-9]))?)?\z")]
    private static partial Regex TimestampPattern();

    [GeneratedRegex(
        "^P(?=.)(?:([0-9]{1,10})Y)?(?:([0-9]{1,10})M)?(?:([0-9]{1,10})W)?(?:([0-9]{1,10})D)?" +
        @"(?:T(?=.)(?:([0-9]{1,10})H)?(?:([0-9]{1,10})M)?(?:([0-9]{1,10})(?:\.([0-9]{1,3}))?S)?)?\z")]
    private static partial Regex PeriodPattern();
}
