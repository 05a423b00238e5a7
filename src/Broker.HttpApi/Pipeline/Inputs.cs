using System.Globalization;
using System.Text.Json;
using Broker.HttpApi.Errors;
using Broker.Metadata;
using Broker.Protocol;

namespace Broker.HttpApi.Pipeline;

/// <summary>Checks of single values, with errors that name the value and what is allowed.</summary>
internal static class Inputs
{
    private const int MaxQuotedLength = 100;

    private static readonly string[] TimeFormats =
        ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"];

    public static ProblemException Invalid(string name, string value, string expected) => ProblemException.Invalid(
        $"'{value[..Math.Min(value.Length, MaxQuotedLength)]}' is not valid for {name}.", $"Use {expected}.");

    public static T InRange<T>(string name, T value, T min, T max)
        where T : IComparable<T> =>
        value.CompareTo(min) >= 0 && value.CompareTo(max) <= 0
            ? value
            : throw Invalid(name, $"{value}", $"{min} to {max}");

    /// <summary>Ignores case and underscores. Null for null.</summary>
    public static T? Choice<T>(string name, string? text)
        where T : struct, Enum
    {
        if (text is null)
            return null;
        string word = text.Replace("_", "", StringComparison.Ordinal);
        return Enum.GetNames<T>().Contains(word, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(word, ignoreCase: true)
            : throw Invalid(name, text, string.Join(", ", Enum.GetNames<T>().Select(SnakeCase)));
    }

    public static DateTimeOffset Time(string name, long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(
        InRange(name, unixMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    public static DateTimeOffset Time(string name, string text)
    {
        if (long.TryParse(text, CultureInfo.InvariantCulture, out long unixMs))
            return Time(name, unixMs);

        // An unescaped '+' in a query arrives as a space.
        return DateTimeOffset.TryParseExact(
            text.Replace(' ', '+'), TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out DateTimeOffset time)
            ? time
            : throw Invalid(name, text, "Unix milliseconds or a time such as 2030-01-31T12:00:00Z");
    }

    public static int Partition(TopicImage topic, int partition) =>
        Partition(topic.Name, topic.Partitions.Count, partition);

    public static int Partition(string topic, int count, int partition) => (uint)partition < count
        ? partition
        : throw KafkaErrors.Of(
            ErrorCode.UnknownTopicOrPartition, $"Topic '{topic}' has partitions 0 to {count - 1}, not {partition}.");

    public static IReadOnlyList<T> Items<T>(string name, IReadOnlyList<T> items, int max)
    {
        if (items.Count > max)
            throw ProblemException.TooLarge($"'{name}' has {items.Count} items; the limit is {max}.");
        return items.Count > 0 && items.All(item => item is not null)
            ? items
            : throw ProblemException.Invalid($"'{name}' is empty or contains null.", $"Send 1 to {max} items.");
    }

    private static string SnakeCase(string name) => JsonNamingPolicy.SnakeCaseLower.ConvertName(name);
}
