using System.Globalization;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>Another Kafka name for a duration setting, possibly in a larger unit. The setting itself wins.</summary>
internal sealed class SettingAlias(string key, string target, long unitMs, long min, string unit) : SettingDefinition(
    key,
    Text(WeekMs / unitMs),
    SettingKind.Range(min, long.MaxValue),
    $"`{target}` in {unit}; used if that is not set.")
{
    private const long WeekMs = 604_800_000;
    private const long LongestMs = long.MaxValue / TimeSpan.TicksPerMillisecond;

    /// <summary>In order of precedence.</summary>
    public static readonly IReadOnlyList<SettingAlias> All =
    [
        new("log.retention.minutes", "log.retention.ms", TimeSpan.MillisecondsPerMinute, -1, "minutes"),
        new("log.retention.hours", "log.retention.ms", TimeSpan.MillisecondsPerHour, -1, "hours"),
        new("log.roll.ms", "log.segment.ms", 1, 1, "milliseconds")
        {
            Dynamic = DynamicScope.PerBroker,
        },
        new("log.roll.hours", "log.segment.ms", TimeSpan.MillisecondsPerHour, 1, "hours"),
    ];

    /// <summary>The key of the setting that this is a name for.</summary>
    public string Target { get; } = target;

    /// <summary>Null if a dynamic config cannot use this name.</summary>
    public DynamicScope? Dynamic { get; private init; }

    public override TopicConfigType Type => UnitMs == 1 ? TopicConfigType.Long : TopicConfigType.Int;

    private long UnitMs { get; } = unitMs;

    private long Min { get; } = min;

    public static SettingAlias? Find(string key) => All.FirstOrDefault(alias => alias.Key == key);

    /// <summary>A setting's key followed by its aliases, in order of precedence.</summary>
    public static IEnumerable<string> NamesOf(string key) =>
        All.Where(alias => alias.Target == key).Select(alias => alias.Key).Prepend(key);

    /// <summary>Converts a valid value from the unit of one name to that of another, rounding down.</summary>
    public static string? Convert(string? value, string from, string to)
    {
        (long fromMs, long toMs) = (Find(from)?.UnitMs ?? 1, Find(to)?.UnitMs ?? 1);
        return fromMs != toMs && long.TryParse(value, CultureInfo.InvariantCulture, out long count) && count >= 0
            ? Text(Milliseconds(count, fromMs) / toMs)
            : value;
    }

    internal override object? Read(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out long count) && count >= Min
            ? TimeSpan.FromMilliseconds(count < 0 ? -1 : Milliseconds(count, UnitMs))
            : null;

    // Kafka configurations often say "forever" with a number too large for a TimeSpan.
    private static long Milliseconds(long count, long unitMs) => Math.Min(count, LongestMs / unitMs) * unitMs;

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
