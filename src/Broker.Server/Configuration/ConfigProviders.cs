using System.Text.RegularExpressions;
using Broker.Protocol.Input;

namespace Broker.Server.Configuration;

/// <summary>Resolves <c>${provider:[path:]key}</c> for Kafka's file, directory and environment providers.</summary>
internal sealed partial class ConfigProviders(
    IEnumerable<KeyValuePair<string, string>> environment, Func<string, byte[]> readFile, SettingErrors errors)
{
    private const string Key = "config.providers";
    private const string Package = "org.apache.kafka.common.config.provider.";

    private readonly Dictionary<string, Dictionary<string, string>> _files = [];

    /// <summary>Also removes the providers' own settings.</summary>
    public IReadOnlyList<SettingText>[] Resolve(IReadOnlyList<SettingText>[] sources)
    {
        var all = new SettingList(sources.SelectMany(source => source));
        ILookup<string, string> values = all.All.ToLookup(text => text.Key, text => text.Value);
        Dictionary<string, string?> classes =
            all.Items(Key).Distinct().ToDictionary(name => name, name => values[$"{Key}.{name}.class"].LastOrDefault());
        return Array.ConvertAll<IReadOnlyList<SettingText>, IReadOnlyList<SettingText>>(sources, source =>
        [
            .. source.Where(text => text.Key != Key && !text.Key.StartsWith(Key + ".", StringComparison.Ordinal))
                .Select(text => text with { Value = Reference().Replace(text.Value, match => Replace(text, match)) }),
        ]);

        string Replace(SettingText text, Match match) =>
            match.ValueSpan is [.., '}'] && classes.TryGetValue(match.Groups["name"].Value, out string? provider)
                ? Lookup(text, provider, match.Groups["path"].Value, match.Groups["key"].Value) ?? match.Value
                : match.Value;
    }

    private string? Lookup(SettingText text, string? provider, string path, string key)
    {
        try
        {
            return provider switch
            {
                Package + "FileConfigProvider" => PropertiesOf(path).GetValueOrDefault(key),
                Package + "DirectoryConfigProvider" => Read(Path.Combine(path, key)).TrimEnd('\r', '\n'),
                Package + "EnvVarConfigProvider" => environment.FirstOrDefault(each => each.Key == key).Value,
                _ => throw new IOException("Only Kafka's file, directory and environment providers are supported."),
            }
            ?? throw new IOException("It is not defined.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException
            or ConfigurationException)
        {
            errors.Add(text.Key, $"cannot resolve '{key}' in {text.Origin}. {e.Message}");
            return null;
        }
    }

    private Dictionary<string, string> PropertiesOf(string path) =>
        _files.GetValueOrDefault(path) ?? (_files[path] = JavaProperties.Parse(path, Read(path)));

    private string Read(string path) => InputText.Decode(readFile(path), path);

    // An unclosed reference matches too, so that the search does not scan the rest of the value again and again.
    [GeneratedRegex(@"\$\{(?<name>[^{}:]+):((?<path>[^}:]*):)?(?<key>[^}]*)\}?")]
    private static partial Regex Reference();
}
