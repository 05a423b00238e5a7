namespace Broker.Metadata;

/// <summary>The text form of config values, shared by topics, groups and brokers.</summary>
internal static class ConfigValues
{
    /// <summary>Trims a value and its list items, and puts a boolean in lower case.</summary>
    public static string Normalize(TopicConfigType type, string value) => type switch
    {
        TopicConfigType.Boolean when bool.TryParse(value, out bool flag) => flag ? "true" : "false",
        TopicConfigType.List => string.Join(',', Items(value)),
        _ => value.Trim(),
    };

    /// <summary>Applies <see cref="ConfigOperation.Append"/> or <see cref="ConfigOperation.Subtract"/>.</summary>
    public static string Edit(string list, ConfigOperation operation, string items) => string.Join(
        ',', operation == ConfigOperation.Append ? Items(list).Union(Items(items)) : Items(list).Except(Items(items)));

    internal static string[] Items(string list) =>
        string.IsNullOrWhiteSpace(list) ? [] : list.Split(',', StringSplitOptions.TrimEntries);
}
