using Broker.Protocol.Input;

namespace Broker.Server.Configuration;

/// <summary>Reads a broker's properties file. Values are trimmed, as Kafka trims them.</summary>
internal static class PropertiesFile
{
    public static IReadOnlyList<SettingText> Parse(
        string fileName, string content, SettingErrors errors, List<string> warnings)
    {
        Dictionary<string, (int Order, SettingText Setting)> settings = [];
        int order = 0;
        foreach ((string key, string value, string origin) in PropertiesSyntax.Entries(fileName, content, errors))
        {
            var setting = new SettingText(key, value.Trim(), origin) { MayBeUnknown = true };
            if (settings.TryGetValue(key, out var earlier) && earlier.Setting.Value != setting.Value)
                warnings.Add($"{key} is set more than once; {origin} overrides the earlier value.");
            if (setting.Value is ['"' or '\'', .., '"' or '\''] || value.Contains(" #", StringComparison.Ordinal))
                warnings.Add($"{key}: the quotes or trailing comment in {origin} are part of the value.");
            settings[key] = (order++, setting);
        }

        return [.. settings.Values.OrderBy(each => each.Order).Select(each => each.Setting)];
    }
}
