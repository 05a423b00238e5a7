using Broker.Storage;

namespace Broker.Server.Configuration;

/// <summary>
/// The part of the heap that one use may take. The shares leave headroom: a pooled buffer can be twice as large as
/// requested, and the garbage collector needs free space. <see cref="BudgetSettings"/> has those of client state.
/// </summary>
/// <remarks>The table in docs/internals/buffers.md is generated from this one.</remarks>
/// <param name="Shrinks">The most by which memory pressure divides it.</param>
/// <param name="AtLimit">What happens when it is used up.</param>
internal sealed record HeapShare(int Divisor, long MaxBytes, int Shrinks, string Use, string AtLimit)
{
    /// <summary>Only a setting or the heap limits it.</summary>
    public const long Uncapped = long.MaxValue;

    private const long MiB = 1 << 20;

    public static HeapShare Request { get; } = new(4, Uncapped, 1,
        "one request", "its connection is closed");

    public static HeapShare QueuedRequests { get; } = new(12, Uncapped, 8,
        "requests in progress", "reads wait for `queued.max.request.bytes`");

    public static HeapShare QueuedResponses { get; } = new(8, Uncapped, 8,
        "the records of responses", "fetches wait");

    public static HeapShare ConnectionResponses { get; } = new(32, Uncapped, 1,
        "the responses of one connection", "its next request waits");

    public static HeapShare Messages { get; } = new(8, Uncapped, 8,
        "decoded requests, and other responses",
        "pipelining stops at half; when it is full, a message over 16 KiB closes its connection");

    public static HeapShare Listings { get; } = new(16, Uncapped, 4,
        "listings, for each of the Kafka APIs, admin operations, the HTTP API and `/metrics`",
        "one at a time exceeds it, and the others wait");

    public static HeapShare Connections { get; } = new(8, Uncapped, 1,
        "idle client connections, at 16 KiB each", "new connections are closed");

    /// <summary>Every broker version accepts peer frames of 64 MiB, and a batch travels in one frame.</summary>
    public static HeapShare Batch { get; } = new(24, (64 * MiB) - (128 << 10), 1,
        "one record batch", "`MESSAGE_TOO_LARGE`");

    public static HeapShare Decompression { get; } = new(48, 256 * MiB, 1,
        "decompressing one batch", "`MESSAGE_TOO_LARGE`");

    public static HeapShare Proposals { get; } = new(8, Uncapped, 1,
        "batches awaiting commit", "`NOT_ENOUGH_REPLICAS`, which producers retry");

    public static HeapShare TailCache { get; } = new(16, Uncapped, 8,
        "the tail cache", "the oldest entries are dropped");

    public static HeapShare RemoteCache { get; } = new(16, Uncapped, 4,
        "downloads from remote storage", "the oldest downloads are dropped");

    public static HeapShare CompactionTable { get; } = new(16, Uncapped, 8,
        "the key tables of compaction", "compaction takes more passes");

    public static HeapShare Journal { get; } = new(4, Uncapped, 1,
        "replaying the shared journal", "segments are flushed, and the journal is cut");

    public static HeapShare BufferPool { get; } = new(16, 256 * MiB, 8,
        "unused pooled buffers", "buffers are freed");

    public static HeapShare PeerEntries { get; } = new(8, 256 * MiB, 2,
        "entries received from leaders; half as much for unwritten ones",
        "the leader sends them again, or proposals wait");

    public static HeapShare PeerData { get; } = new(16, 32 * MiB, 1,
        "entries to send, in each of three queues for a peer", "they are dropped and sent again");

    public static HeapShare PeerControl { get; } = new(64, Uncapped, 1,
        "control messages to send to a peer", "they are dropped and sent again");

    /// <summary>Each is copied several times, on both brokers.</summary>
    public static HeapShare Forwarding { get; } = new(96, Batch.MaxBytes, 1,
        "batches forwarded to a new leader", "`NOT_LEADER_OR_FOLLOWER`, which producers retry");

    public static HeapShare Lane { get; } = new(96, 32 * MiB, 1,
        "routed writes to one peer; as much for its responses", "further writes wait, or reading from the peer pauses");

    public static HeapShare FetchSessions { get; } = new(32, Uncapped, 1,
        "fetch sessions, at 256 bytes for each partition", "new fetches get no session");

    public static HeapShare QuotaBuckets { get; } = new(32, Uncapped, 1,
        "client quotas, at 1,200 bytes for each client", "further clients share their quotas");

    public static HeapShare TransientQueues { get; } = new(24, 1024 * MiB, 1,
        "messages in transient queues", "from half of it on, the largest backlogs move to disk");

    public static HeapShare Redrive { get; } = new(256, 8 * MiB, 1,
        "one step of a redrive", "the redrive takes more steps");

    public static HeapShare AmqpMessage { get; } = new(72, Uncapped, 1,
        "one AMQP message", "it is refused");

    public static HeapShare AmqpTransit { get; } = new(24, 256 * MiB, 4,
        "AMQP messages on their way to a log or socket", "reads and fetches wait");

    public static HeapShare AmqpState { get; } = new(24, 256 * MiB, 1,
        "AMQP links, channels and unsettled deliveries", "new ones are refused, and deliveries wait");

    public static HeapShare AmqpUnwritten { get; } = new(24, 256 * MiB, 4,
        "AMQP 0-9-1 messages that are not yet written", "reads wait; one connection has at most 8 MiB");

    /// <summary>A third of it still holds the largest message.</summary>
    public static HeapShare AmqpLargeMessages { get; } = new(16, 384 * MiB, 3,
        "AMQP 0-9-1 messages above 16 KiB, until they are written", "the next one waits");

    public static HeapShare HttpRequest { get; } = new(96, Uncapped, 1,
        "one HTTP request body", "status 413");

    public static HeapShare HttpBodies { get; } = new(16, 256 * MiB, 2,
        "HTTP API bodies and records", "requests wait, and then fail as overloaded");

    public static HeapShare HttpHistory { get; } = new(64, 16 * MiB, 1,
        "each history of queue rates and of lag, with the HTTP API",
        "the oldest samples, or the groups with the least lag, are dropped");

    public static HeapShare RegistryRequests { get; } = new(16, 256 * MiB, 8,
        "schema registry requests, with at least 20 MiB", "requests fail as overloaded");

    public static HeapShare ParsedSchemas { get; } = new(24, 128 * MiB, 4,
        "parsed schemas", "schemas are parsed again");

    public static HeapShare Schemas { get; } = new(3, Uncapped, 1,
        "stored schemas", "new schemas are refused");

    public static HeapShare Uploads { get; } = new(8, Uncapped, 1,
        "uploads to remote storage", "fewer run at once");

    public static HeapShare Backup { get; } = new(32, Uncapped, 1,
        "the chunks of a backup", "fewer are uploaded at once");

    /// <summary>At least 2 MiB, so that even a tiny heap holds a message, and at most the cap.</summary>
    public long BytesOf(ResourceLimits limits) => Math.Min(Math.Max(limits.HeapBytes / Divisor, 2 * MiB), MaxBytes);

    /// <param name="configured">A further cap.</param>
    public int Of(ResourceLimits limits, long configured = int.MaxValue) =>
        (int)Math.Min(BytesOf(limits), Math.Min(configured, int.MaxValue));

    public MemoryBudget NewBudget(ResourceLimits limits) => new(BytesOf(limits)) { MaxDivisor = Shrinks };
}
