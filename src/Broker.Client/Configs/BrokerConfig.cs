namespace Broker.Client.Configs;

/// <summary>An effective broker config.</summary>
/// <param name="Name">The key, as in the broker's configuration file.</param>
/// <param name="Value">The value, in the syntax of that file.</param>
/// <param name="Source">Where the value comes from.</param>
/// <param name="IsReadOnly">Whether changing it requires a restart.</param>
internal sealed record BrokerConfig(string Name, string? Value, BrokerConfigSource Source, bool IsReadOnly);
