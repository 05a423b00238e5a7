namespace Broker.Server.Configuration;

/// <summary>The size limits of requests and responses, individually and in total.</summary>
public sealed record RequestLimits
{
    public required int MaxRequestBytes { get; init; }

    public required long QueuedRequestBytes { get; init; }

    public required int MaxFetchBytes { get; init; }

    /// <summary>The maximum number of fetch sessions.</summary>
    public required int FetchSessions { get; init; }

    /// <summary>The idle time after which a new fetch session may evict an existing one.</summary>
    public required TimeSpan FetchSessionPatience { get; init; }

    /// <summary>The most partitions in a produce or fetch request.</summary>
    internal int MaxPartitions { get; init; } = 20_000;

    /// <summary>The memory for records in fetch responses. Near the limit, fetches return less data.</summary>
    internal long QueuedResponseBytes { get; init; } = 256 << 20;
}
