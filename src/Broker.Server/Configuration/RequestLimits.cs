namespace Broker.Server.Configuration;

/// <summary>The size limits of requests and responses, individually and in total.</summary>
public sealed record RequestLimits
{
    public required int MaxRequestBytes { get; init; }

    public required int MaxPartitions { get; init; }

    public required long QueuedRequestBytes { get; init; }

    public required long QueuedResponseBytes { get; init; }

    public required int MaxFetchBytes { get; init; }

    /// <summary>The maximum number of fetch sessions.</summary>
    public required int FetchSessions { get; init; }

    /// <summary>The idle time after which a new fetch session may evict an existing one.</summary>
    public required TimeSpan FetchSessionPatience { get; init; }
}
