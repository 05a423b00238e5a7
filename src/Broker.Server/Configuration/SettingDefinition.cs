using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>One key of a broker's configuration: its name, allowed values and default.</summary>
internal abstract class SettingDefinition(string key, string? @default, string allowed, string meaning)
{
    public string Key { get; } = key;

    /// <summary>The default as it would be written in a file; null if the key is required.</summary>
    public string? Default { get; } = @default;

    /// <summary>Describes the allowed values, for an operator.</summary>
    public string Allowed { get; } = allowed;

    public string Meaning { get; } = meaning;

    /// <summary>The type of its values, with Kafka's type codes.</summary>
    public abstract TopicConfigType Type { get; }

    /// <summary>Parses a value. Returns null if it is invalid.</summary>
    internal abstract object? Read(string text);
}
