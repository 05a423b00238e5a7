using System.CommandLine;
using Broker.Model;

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
        int minimum = allowsZero ? 0 : 1;
        return Units.ParseDuration(text, defaultUnit) is { } time
            && time.TotalMilliseconds >= minimum && time <= TimeSpan.FromDays(maxDays)
            ? time
            : throw new UsageException(
                $"{option.Name} {text}: use a duration from {minimum}ms to {maxDays}d, such as 500ms, 30s, 5m or 1h");
    }

    public static int? GetBytes(this ParseResult parsed, Option<string?> option, int minimum) =>
        (int?)parsed.GetBytes(option, minimum, maxGiB: 1);

    public static long? GetBytes(this ParseResult parsed, Option<string?> option, int minimum, long maxGiB)
    {
        if (parsed.GetValue(option) is not { } text)
            return null;
        long? bytes = Units.Bytes.Parse(text);
        return bytes >= minimum && bytes <= maxGiB << 30 ? bytes : throw new UsageException(
            $"{option.Name} {text}: use a size from {minimum} bytes to {maxGiB}GiB, such as 100, 16KiB or 1MiB");
    }
}
