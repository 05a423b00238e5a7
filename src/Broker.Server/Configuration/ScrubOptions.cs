namespace Broker.Server.Configuration;

/// <summary>How often and how fast a broker scrubs its logs to detect corruption.</summary>
public sealed record ScrubOptions
{
    /// <summary>From the start of one pass to the start of the next; zero disables scrubbing.</summary>
    public required TimeSpan Interval { get; init; }

    public required long BytesPerSecond { get; init; }
}
