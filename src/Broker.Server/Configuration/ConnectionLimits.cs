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
}
