using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Configuration;

/// <summary>
/// The merged settings of all sources. Later ones win; unknown keys and invalid values are collected as errors.
/// </summary>
internal sealed class SettingValues(SettingErrors errors)
{
    private readonly Dictionary<string, object> _values = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _texts = new(StringComparer.Ordinal);
    private readonly HashSet<string> _invalid = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _listeners = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, SettingText> _retired = new(StringComparer.Ordinal);

    /// <summary>The configured values, by key. Settings that are left at their defaults are not listed.</summary>
    public IReadOnlyDictionary<string, string> Given => _texts;

    /// <summary>The names of all listeners, in ordinal order.</summary>
    public IReadOnlyCollection<string> Listeners => _listeners;

    /// <summary>The keys that were accepted but have no effect.</summary>
    public SortedSet<string> Ignored { get; } = new(StringComparer.Ordinal);

    /// <summary>The value that wins for each <see cref="RetiredSetting"/> that is given.</summary>
    public IReadOnlyCollection<SettingText> Retired => _retired.Values;

    /// <summary>Passwords by user. They are not settings, so they are never described.</summary>
    public Dictionary<string, string> JaasUsers { get; } = new(StringComparer.Ordinal);

    /// <inheritdoc cref="SecurityOptions.DeclaredPlaintext"/>
    public HashSet<string> DeclaredPlaintext { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of errors that are about an unknown key.</summary>
    public int UnknownKeys { get; private set; }

    public void Add(IReadOnlyList<SettingText> texts)
    {
        foreach (SettingText text in texts)
        {
            SettingDefinition? setting = Find(text.Key);
            if (setting?.Read(text.Value) is { } value)
                (_values[text.Key], _texts[text.Key]) = (value, Shown(setting, text.Value));
            else if (setting is not null)
            {
                errors.AddInvalid(text, setting.Allowed);
                _invalid.Add(text.Key);
            }
            else if (RetiredSetting.Find(text.Key) is not null)
                _retired[text.Key] = text;
            else if (UnknownSettings.ErrorFor(text) is { } error)
            {
                errors.Add(error);
                UnknownKeys++;
            }
            else
                Ignored.Add(text.WrittenKey ?? text.Key);
        }
    }

    /// <summary>The value, or else the default. A missing required key adds an error.</summary>
    public T? Get<T>(Setting<T> setting) => Get(setting.Key, setting) is T value ? value : default;

    public HostAndPort? Address(Setting<HostAndPort?> setting) => Get(setting.Key, setting) as HostAndPort?;

    public HostAndPort? ListenerAddress(string key, int pattern) =>
        Get(key, ListenerSettings.Patterns[pattern]) as HostAndPort?;

    public object? Get(string key, SettingDefinition setting)
    {
        if (SettingAlias.NamesOf(key).FirstOrDefault(_values.ContainsKey) is { } name)
            return _values[name];

        if (setting.Default is { } text)
            return setting.Read(text);

        if (!_invalid.Contains(key) && !errors.Keys.ContainsValue(key))
            errors.Add(key, $"required setting is missing; expected: {setting.Allowed}.");

        return null;
    }

    private static string Shown(SettingDefinition setting, string text) =>
        setting.Type == TopicConfigType.Password ? "[hidden]" : text;

    private SettingDefinition? Find(string key)
    {
        if (SecuritySettings.MatchOverride(key) is { } scoped)
            return scoped.Setting;
        if (ListenerSettings.Match(key) is not { } listener)
            return Settings.All.FirstOrDefault(setting => setting.Key == key);

        _listeners.Add(listener.Name);
        return listener.Pattern;
    }
}
