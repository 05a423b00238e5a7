using System.Globalization;

namespace Broker.Client.Hosting.Declarations;

/// <summary>Compares a declaration with the rules that the broker applies.</summary>
internal static class Differences
{
    /// <param name="configs">Those in effect for the topic and its group, if the host may read them.</param>
    /// <returns>The differences, and the declared configs that could not be compared.</returns>
    public static (List<string> Found, List<string> Unknown) Of(
        Declaration declared, TopicDescription topic, IReadOnlyDictionary<string, string?> configs)
    {
        (List<string> found, List<string> unknown) = ([], []);
        if (topic.Partitions.Count < declared.Partitions)
            found.Add($"it has {topic.Partitions.Count} of {declared.Partitions} partitions");
        if (topic.Partitions.Min(each => (int?)each.Replicas.Count) is { } replicas && replicas < declared.Replicas)
            found.Add($"it has {replicas} of {declared.Replicas} replicas");
        foreach ((string key, string? value) in declared.Configs.Where(each => each.Value is not null))
        {
            if (!configs.TryGetValue(key, out string? actual))
                unknown.Add(key);
            else if (!Normalize(actual ?? "").SetEquals(Normalize(value!)))
                found.Add($"{key} is {actual}, not {value}");
        }

        return (found, unknown);
    }

    // The broker accepts several spellings of a list, a number and a flag.
    private static HashSet<string> Normalize(string value) =>
    [
        .. from item in value.Split(',', StringSplitOptions.TrimEntries)
           select decimal.TryParse(item, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number)
               ? number.ToString("G29", CultureInfo.InvariantCulture)
               : bool.TryParse(item, out bool flag) ? $"{flag}" : item,
    ];
}
