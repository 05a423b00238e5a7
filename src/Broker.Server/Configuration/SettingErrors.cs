namespace Broker.Server.Configuration;

/// <summary>The errors in a configuration, and the keys that they are about.</summary>
internal sealed class SettingErrors : List<string>
{
    /// <summary>By error. It lacks those that are about a whole source, or about an unknown key.</summary>
    public Dictionary<string, string> Keys { get; } = new(StringComparer.Ordinal);

    public void Add(string key, string problem)
    {
        Add($"{key}: {problem}");
        Keys[this[^1]] = key;
    }

    public void AddInvalid(SettingText text, string expected) =>
        Add(text.WrittenKey ?? text.Key, text.Invalid(expected));
}
