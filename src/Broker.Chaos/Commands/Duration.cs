using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Broker.Chaos.Commands;

/// <summary>A time as people write it: 500ms, 90s, 10m, 2h.</summary>
internal static class Duration
{
    public const string Off = "off";

    public const string Allowed = "a number followed by s, m or h, such as 90s, 10m or 2h, or by ms";

    public static bool TryParse(string text, out TimeSpan time)
    {
        string digits = string.Concat(text.TakeWhile(c => char.IsAsciiDigit(c) || c == '.'));
        double unit = text[digits.Length..].Trim().ToLowerInvariant() switch
        {
            "ms" => 0.001,
            "s" => 1,
            "m" or "min" => 60,
            "h" => 3600,
            "d" => 86_400,
            _ => 0,
        };
        bool isValid = double.TryParse(digits, CultureInfo.InvariantCulture, out double number)
            && number * unit is >= 0.001 and <= 1_000_000;
        time = isValid ? TimeSpan.FromSeconds(number * unit) : default;
        return isValid;
    }

    public static Option<TimeSpan?> Option(string description, string name, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = "duration", CustomParser = Parse };

    /// <summary>Like <see cref="Option"/>, and parses <see cref="Off"/> as an infinite time.</summary>
    public static Option<TimeSpan?> LimitOption(string description, string name) => new(name)
    {
        Description = description,
        HelpName = "duration",
        CustomParser = result => result.Tokens.Single().Value == Off ? Timeout.InfiniteTimeSpan : Parse(result),
    };

    private static TimeSpan? Parse(ArgumentResult result)
    {
        string text = result.Tokens.Single().Value;
        if (TryParse(text, out TimeSpan time))
            return time;
        result.AddError($"'{text}' is not a duration; use {Allowed}");
        return null;
    }
}
