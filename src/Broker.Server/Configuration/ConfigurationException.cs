namespace Broker.Server.Configuration;

/// <summary>The configuration is invalid, so the broker does not start. The message has one line per error.</summary>
public sealed class ConfigurationException(IReadOnlyList<string> errors) : Exception(string.Join('\n', errors))
{
    public IReadOnlyList<string> Errors { get; } = errors;
}
