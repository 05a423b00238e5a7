namespace Broker.Server.Configuration;

/// <summary>Reads some of a broker's settings, which need not be a complete configuration.</summary>
internal static class SettingsFile
{
    /// <summary>The settings that have an effect, under this broker's own keys. Secrets are masked.</summary>
    /// <param name="content">JSON or Java properties.</param>
    /// <param name="arguments">Overrides, as <c>--key=value</c>.</param>
    /// <param name="isExcluded">Selects the keys to leave out without validating them.</param>
    /// <param name="ignored">The keys that were left out or have no effect.</param>
    /// <exception cref="ConfigurationException">A key is unknown, or a value is invalid.</exception>
    public static IReadOnlyDictionary<string, string> Read(
        string fileName,
        string content,
        IReadOnlyList<string> arguments,
        Func<string, bool> isExcluded,
        out IReadOnlyList<string> ignored)
    {
        SettingErrors errors = [];
        IReadOnlyList<SettingText>[] sources =
            [SettingSource.FromFile(fileName, content, errors, []), SettingSource.FromArguments(arguments, errors)];
        SettingValues values = new(errors);
        values.Add(KafkaSettings.Translate(
            sources.Select(source => source.Where(text => !isExcluded(text.Key)).ToList()), values, errors, []));
        ignored =
            [.. sources.SelectMany(each => each).Select(text => text.Key).Where(isExcluded).Union(values.Ignored)];
        return errors.Count == 0 ? values.Given : throw new ConfigurationException(errors);
    }
}
