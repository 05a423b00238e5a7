namespace Broker.Server.Handlers.Departing;

/// <summary>Every duration and limit of controlled shutdown and of forwarding after a leadership transfer.</summary>
internal sealed record ShutdownOptions
{
    /// <summary>How long a request waits for a new leader, and how long the broker then waits for producers.</summary>
    public TimeSpan TransferTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Producers count as gone after this long without a request. It also limits the wait for a new leader on a
    /// broker that keeps running, which may be partitioned and never learn of one.
    /// </summary>
    public TimeSpan QuietPeriod { get; init; } = TimeSpan.FromMilliseconds(50);

    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>For the response to a forwarded request, and for requests in flight when the listeners close.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>For transferring the leadership of idle partitions.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>For leaving the metadata group.</summary>
    public TimeSpan ResignTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>A broker that keeps running does not forward for a connection with more requests in flight.</summary>
    public int MaxForwardedInFlight { get; init; } = 8;

    /// <summary>After this many forwarded requests a client gets the leader hint even with others in flight.</summary>
    public int MaxForwardedWithoutHint { get; init; } = 64;
}
