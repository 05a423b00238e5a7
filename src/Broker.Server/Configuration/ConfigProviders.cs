using System.Text;
using System.Text.RegularExpressions;

namespace Broker.Server.Configuration;

/// <summary>Resolves <c>${provider:[path:]key}</c> for Kafka's file, directory and environment providers.</summary>
internal sealed partial class ConfigProviders(
    IEnumerable<KeyValuePair<string, string>> environment, Func<string, byte[]> readFile, List<string> errors)
{
    private const string Key = "config.providers";
    private const string Package = "org.apache.kafka.common.config.provider.";

    /// <summary>Also removes the providers' own settings.</summary>
    public IReadOnlyList<SettingText>[] Resolve(IReadOnlyList<SettingText>[] sources)
    {
        var all = new SettingList(sources.SelectMany(source => source));
        Dictionary<string, string?> classes =
            all.Items(Key).Distinct().ToDictionary(name => name, name => all.Find($"{Key}.{name}.class")?.Value);
        return Array.ConvertAll<IReadOnlyList<SettingText>, IReadOnlyList<SettingText>>(sources, source =>
        [
            .. source.Where(text => text.Key != Key && !text.Key.StartsWith(Key + ".", StringComparison.Ordinal))
                .Select(text => text with { Value = Reference().Replace(text.Value, match => Replace(text, match)) }),
        ]);

        string Replace(SettingText text, Match match) =>
            classes.TryGetValue(match.Groups["name"].Value, out string? provider)
                ? Lookup(text, provider, match.Groups["path"].Value, match.Groups["key"].Value) ?? match.Value
                : match.Value;
    }

    private string? Lookup(SettingText text, string? provider, string path, string key)
    {
        try
        {
            return provider switch
            {
                Package + "FileConfigProvider" => JavaProperties.Parse(path, Read(path)).GetValueOrDefault(key),
                Package + "DirectoryConfigProvider" => Read(Path.Combine(path, key)).TrimEnd('\r', '\n'),
                Package + "EnvVarConfigProvider" => environment.FirstOrDefault(each => each.Key == key).Value,
                _ => throw new IOException("Only Kafka's file, directory and environment providers are supported."),
            }
            ?? throw new IOException("It is not defined.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException
            or ConfigurationException)
        {
            errors.Add($"{text.Key}: cannot resolve '{key}' in {text.Origin}. {e.Message}");
            return null;
        }
    }

    private string Read(string path) => Encoding.UTF8.GetString(readFile(path)).TrimStart('\uFEFF');

    [GeneratedRegex(@"\$\{(?<name>[^}:]+):((?<path>[^}]*?):)?(?<key>[^}]*)\}")]
    private static partial Regex Reference();
}
