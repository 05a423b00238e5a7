using System.Collections.Immutable;

namespace Broker.Server.Configuration;

/// <summary>The limits on the number of client connections, and on each one's resources and timeouts.</summary>
public sealed record ConnectionLimits
{
    /// <summary>The requests in flight on one connection. Further requests wait.</summary>
    internal const int MaxInFlight = 100;

    public required int MaxConnections { get; init; }

    public required int MaxConnectionsPerAddress { get; init; }

    public required TimeSpan IdleTime { get; init; }

    /// <summary>A client that stalls for this long in a request, or reads no responses, is disconnected.</summary>
    internal TimeSpan StallTime { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The unsent responses of one connection, above which its requests are paused.</summary>
    internal int MaxResponseBytes { get; init; } = 64 << 20;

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
