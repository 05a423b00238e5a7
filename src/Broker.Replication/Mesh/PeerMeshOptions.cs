namespace Broker.Replication;

/// <summary>The limits and timeouts of the connections between brokers.</summary>
internal sealed record PeerMeshOptions
{
    public static readonly PeerMeshOptions Default = new();

    /// <summary>The longest frame that is accepted, in bytes; a batch at the largest message size has to fit.</summary>
    public int MaxFrameBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The bytes of Raft messages and calls that may be queued for one peer. Further frames are dropped.
    /// </summary>
    public int ControlQueueBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// The bytes of entries that may be queued for one peer. Further ones are dropped, and their group probes again.
    /// </summary>
    public int DataQueueBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// The connections to one peer for large appends. If there are several, frequent small appends get as many.
    /// </summary>
    public int AppendConnections { get; init; } = 1;

    /// <summary>With this many small appends to a peer in a ping interval, they leave the main connection.</summary>
    internal int FrequentAppends { get; init; } = 100;

    /// <summary>One of several connections for appends closes after this many ping intervals without any.</summary>
    internal int MaxIdleIntervals { get; init; } = 60;

    /// <summary>The bytes of entries per send, which bounds how long a heartbeat waits.</summary>
    public int SendBatchBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>The maximum number of concurrent calls from one peer. Further ones get a Busy response.</summary>
    public int CallsPerPeer { get; init; } = 256;

    /// <summary>The maximum number of inbound handshakes in flight. Further connections are closed at once.</summary>
    public int PendingHandshakes { get; init; } = 256;

    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan FirstRetry { get; init; } = TimeSpan.FromMilliseconds(50);

    public TimeSpan LongestRetry { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan PingInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A connection that is silent for this long is closed. It may be half-open after a network partition.
    /// </summary>
    public TimeSpan SilenceLimit { get; init; } = TimeSpan.FromSeconds(5);
}
