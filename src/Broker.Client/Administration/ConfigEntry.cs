namespace Broker.Client.Administration;

/// <summary>An effective config. The value is null if it is unset or sensitive.</summary>
public sealed record ConfigEntry(string Name, string? Value, bool IsDefault, bool IsReadOnly, bool IsSensitive)
{
    /// <summary>Whether the value is set on this topic, group or broker itself, so that it can be removed.</summary>
    public bool IsOverridden { get; init; }
}
