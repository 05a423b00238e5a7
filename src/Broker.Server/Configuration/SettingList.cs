namespace Broker.Server.Configuration;

/// <summary>The unvalidated settings of all sources. Of two with the same key, the later one applies.</summary>
internal sealed class SettingList(IEnumerable<SettingText> settings)
{
    private readonly List<SettingText> _settings = [.. settings];

    public IReadOnlyList<SettingText> All => _settings;

    /// <summary>Null if the key is not set or its value is empty.</summary>
    public SettingText? Find(string key) =>
        _settings.FindLast(setting => setting.Key == key) is { Value.Length: > 0 } found ? found : null;

    public string[] Items(string key) =>
        Find(key)?.Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Adds a setting with the precedence of the one that it is derived from.</summary>
    public void Derive(SettingText from, string key, string value) =>
        _settings.Insert(_settings.LastIndexOf(from), from.As(key, value));

    /// <summary>Adds a setting that every other value of the key overrides.</summary>
    public void AddDefault(SettingText from, string key, string value) => _settings.Insert(0, from.As(key, value));

    /// <summary>Finds a setting and removes all its values.</summary>
    public SettingText? Take(string key)
    {
        SettingText? found = Find(key);
        Remove(key);
        return found;
    }

    public void Remove(string key) => _settings.RemoveAll(setting => setting.Key == key);

    public void ReplacePrefix(string prefix, string replacement)
    {
        for (int i = 0; i < _settings.Count; i++)
        {
            if (_settings[i] is var setting && setting.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
                _settings[i] = setting.As(replacement + setting.Key[prefix.Length..], setting.Value);
        }
    }
}
