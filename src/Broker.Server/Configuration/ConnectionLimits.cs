using System.Collections.Immutable;

namespace Broker.Server.Configuration;

/// <summary>The limits on the number of client connections, and on each one's resources and timeouts.</summary>
public sealed record ConnectionLimits
{
    public required int MaxConnections { get; init; }

    public required int MaxConnectionsPerAddress { get; init; }

    public required int MaxInFlight { get; init; }

    public required int MaxResponseBytes { get; init; }

    public required TimeSpan IdleTime { get; init; }

    public required TimeSpan StallTime { get; init; }

    /// <summary>In the form that <see cref="AddressLimits"/> parses.</summary>
    internal string AddressOverrides { get; init; } = "";

    /// <summary>New connections per second.</summary>
    internal int MaxCreationRate { get; init; } = int.MaxValue;

    /// <summary>The dynamic limits of single listeners, which apply in addition. By listener and setting.</summary>
    internal ImmutableDictionary<(string Listener, string Key), int> OfListeners { get; init; } =
        ImmutableDictionary<(string, string), int>.Empty;

    internal int OfListener(string listener, SettingDefinition limit) =>
        OfListeners.GetValueOrDefault((listener, limit.Key), int.MaxValue);
}
