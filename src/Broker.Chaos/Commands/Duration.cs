using System.CommandLine;
using System.CommandLine.Parsing;
using Broker.Model;

namespace Broker.Chaos.Commands;

/// <summary>A time as people write it: 500ms, 90s, 10m, 2h.</summary>
internal static class Duration
{
    public const string Off = "off";

    public const string Allowed = "a number followed by s, m or h, such as 90s, 10m or 2h, or by ms";

    public static bool TryParse(string text, out TimeSpan time)
    {
        time = Units.ParseDuration(text) ?? default;
        return time.TotalSeconds is > 0 and <= 1_000_000;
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
