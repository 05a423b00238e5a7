namespace Broker.Client.Administration;

/// <summary>An effective config. The value is null if it is unset or sensitive.</summary>
public sealed record ConfigEntry(string Name, string? Value, bool IsDefault, bool IsReadOnly, bool IsSensitive);
