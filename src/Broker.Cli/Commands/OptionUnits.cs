using System.CommandLine;
using System.Globalization;

namespace Broker.Cli.Commands;

/// <summary>Reads options that are a number with a unit.</summary>
internal static class OptionUnits
{
    /// <param name="defaultUnit">The unit of a bare number.</param>
    /// <param name="maxDays">The default is what a timer can wait.</param>
    public static TimeSpan? GetDuration(
        this ParseResult parsed, Option<string?> option, bool allowsZero = false, string defaultUnit = "s",
        int maxDays = 24)
    {
        if (parsed.GetValue(option) is not { } text)
            return null;
        (double number, string unit) = Split(text);
        double milliseconds = number * (unit.Length == 0 ? defaultUnit : unit) switch
        {
            "ms" => 1,
            "s" => 1000,
            "m" or "min" => 60_000,
            "h" => 3_600_000,
            "d" => 86_400_000,
            _ => double.NaN,
        };
        int minimum = allowsZero ? 0 : 1;
        return milliseconds >= minimum && milliseconds <= TimeSpan.FromDays(maxDays).TotalMilliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new UsageException(
                $"{option.Name} {text}: use a duration from {minimum}ms to {maxDays}d, such as 500ms, 30s, 5m or 1h");
    }

    public static int? GetBytes(this ParseResult parsed, Option<string?> option, int minimum) =>
        (int?)parsed.GetBytes(option, minimum, maxGiB: 1);

    public static long? GetBytes(this ParseResult parsed, Option<string?> option, int minimum, long maxGiB)
    {
        if (parsed.GetValue(option) is not { } text)
            return null;
        (double number, string unit) = Split(text);
        double bytes = number * unit switch
        {
            "" or "b" => 1,
            "k" or "kb" or "kib" => 1 << 10,
            "m" or "mb" or "mib" => 1 << 20,
            "g" or "gb" or "gib" => 1 << 30,
            "t" or "tb" or "tib" => 1L << 40,
            _ => double.NaN,
        };
        return bytes >= minimum && bytes <= maxGiB << 30 ? (long)bytes : throw new UsageException(
            $"{option.Name} {text}: use a size from {minimum} bytes to {maxGiB}GiB, such as 100, 16KiB or 1MiB");
    }

    private static (double Number, string Unit) Split(string text)
    {
        string digits = string.Concat(text.TakeWhile(c => char.IsAsciiDigit(c) || c == '.'));
        bool isNumber = double.TryParse(digits, CultureInfo.InvariantCulture, out double number);
        return (isNumber ? number : double.NaN, text[digits.Length..].Trim().ToLowerInvariant());
    }
}
