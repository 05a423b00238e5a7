using System.Globalization;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands;

/// <summary>A position in a partition, as all commands accept it.</summary>
internal static class PositionText
{
    public const string TimeForms =
        "a time (2026-01-31T12:00:00Z or ms:UNIX_MILLISECONDS) or an age (90s, 15m, 2h, 7d)";

    public const string Forms = $"earliest (beginning), latest (end), an offset, {TimeForms}";

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    /// <param name="allowsAnyDate">Also accept dates that do not start with the year, and may be ambiguous.</param>
    public static StartPosition Parse(string option, string text, bool allowsAnyDate = false)
    {
        try
        {
            return text.ToLowerInvariant() switch
            {
                "earliest" or "beginning" => StartPosition.Earliest,
                "latest" or "end" => StartPosition.Latest,
                _ when Number(text) is { } offset => StartPosition.At(new Offset(offset)),
                _ => StartPosition.From(Time(text, allowsAnyDate)),
            };
        }
        catch (Exception e) when (e is FormatException or ArgumentOutOfRangeException)
        {
            throw new UsageException($"{option} {text}: use {Forms}");
        }
    }

    /// <summary>Accepts only a time or an age.</summary>
    public static DateTimeOffset ParseTime(string option, string text)
    {
        try
        {
            return Time(text, allowsAnyDate: false);
        }
        catch (Exception e) when (e is FormatException or ArgumentOutOfRangeException)
        {
            throw new UsageException($"{option} {text}: use {TimeForms}");
        }
    }

    public static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static DateTimeOffset Time(string text, bool allowsAnyDate) => text switch
    {
        ['m', 's', ':', .. var digits] when Number(digits) is { } unix =>
            DateTimeOffset.FromUnixTimeMilliseconds(unix),
        _ when Units.ParseDuration(text) is { } age => Now - age,
        _ when allowsAnyDate || text is [_, _, _, _, '-', _, _, '-', _, _, ..] =>
            DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal),
        _ => throw new FormatException(),
    };
}
