namespace Broker.Server.Compaction;

/// <summary>How often, how fast and with how much memory a broker compacts its logs.</summary>
public sealed record CompactionOptions
{
    /// <summary>How long compaction pauses once no log is due. Zero disables compaction.</summary>
    public required TimeSpan Interval { get; init; }

    public required long BytesPerSecond { get; init; }

    /// <summary>The maximum size of the key tables of all threads together.</summary>
    public required long TableBytes { get; init; }

    /// <summary>A batch that decompresses to more bytes than this is kept as it is.</summary>
    internal int MaxDecompressedBytes { get; init; } = 256 << 20;
}
