using Broker.Client.Producing;
using Broker.Protocol.Compression;
using Microsoft.Extensions.Logging;

namespace Broker.Client;

/// <summary>How a producer batches, sends and retries. Immutable; validated when the producer is created.</summary>
public sealed record ProducerOptions
{
    /// <summary>The default options.</summary>
    public static readonly ProducerOptions Default = new();

    /// <summary>The acknowledgement that each record requires. Default <see cref="Acks.All"/>.</summary>
    public Acks Acks { get; init; } = Acks.All;

    /// <summary>
    /// Enables idempotence (KIP-98): retries neither duplicate nor reorder a partition's records. Ignored unless
    /// <see cref="Acks"/> is <see cref="Acks.All"/>. Default true.
    /// </summary>
    public bool Idempotent { get; init; } = true;

    /// <summary>
    /// How long a batch waits for more records before it is sent (<c>linger.ms</c>). Zero or more; default 2 ms.
    /// </summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// The size in bytes at which a batch is complete (<c>batch.size</c>). A larger record gets a batch of its own. At
    /// least 1; default 512 KiB.
    /// </summary>
    public int BatchBytes { get; init; } = 512 * 1024;

    /// <summary>
    /// The batches of one partition that may await a response. From 1 to 5, the default. Without idempotence it is
    /// always 1, so that retries keep their order.
    /// </summary>
    public int MaxInFlightPerPartition { get; init; } = SendWindow.MaxSize;

    /// <summary>
    /// The bytes of unacknowledged records beyond which sends wait (<c>buffer.memory</c>). At least
    /// <see cref="BatchBytes"/>; default 64 MiB.
    /// </summary>
    public long BufferBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The part of <see cref="BufferBytes"/> that one partition may use. Beyond it only that partition's sends wait, so
    /// an offline partition does not hold up the others. At least <see cref="BatchBytes"/>; default: a quarter of the
    /// buffer.
    /// </summary>
    public long? MaxBufferBytesPerPartition { get; init; }

    /// <summary>
    /// How long a record is retried before it fails, counted from the send call (<c>delivery.timeout.ms</c>). A request
    /// in flight can extend this by up to <see cref="ClientOptions.RequestTimeout"/>. Positive; default 2 min.
    /// </summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The compression codec for batches. Default: none.</summary>
    public CompressionType Compression { get; init; } = CompressionType.None;

    /// <summary>The hash that maps keys to partitions. Default: murmur2, as in the Java client.</summary>
    public KeyHash KeyHash { get; init; }

    /// <summary>Chooses the partition of records that specify none, instead of <see cref="KeyHash"/>.</summary>
    public IPartitioner? Partitioner { get; init; }

    /// <summary>
    /// Makes the producer transactional: it sends only inside transactions, and fences earlier producers with this id.
    /// Requires <see cref="Acks.All"/> and <see cref="Idempotent"/>. Default: none.
    /// </summary>
    public string? TransactionalId { get; init; }

    /// <summary>
    /// The coordinator aborts a transaction that stays open this long. From 1 ms to 24 days; default 1 min.
    /// </summary>
    public TimeSpan TransactionTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long disposal waits for unacknowledged records before it fails them. Default: until each has its result,
    /// which <see cref="DeliveryTimeout"/> limits.
    /// </summary>
    public TimeSpan? CloseTimeout { get; init; }

    /// <summary>
    /// Whether a record keeps its <c>outbox-id</c> header. An inbox skips a record whose id it has seen in that topic,
    /// so a header that was copied from another record loses this one. Default false. The outbox and dead letters
    /// always keep theirs.
    /// </summary>
    public bool KeepOutboxId { get; init; }

    /// <summary>
    /// The first send to a topic throws <see cref="UnreachableException"/> at once if no broker is reachable. Default
    /// false: it is retried, and then throws a <see cref="RequestException"/> with that as its inner exception.
    /// </summary>
    public bool FailFastIfUnreachable { get; init; }

    internal long PartitionBufferBytes => MaxBufferBytesPerPartition ?? Math.Max(BufferBytes / 4, BatchBytes);

    internal ProducerOptions Validated(ILogger log)
    {
        if (TransactionalId is not null && (TransactionalId.Length == 0 || Acks != Acks.All || !Idempotent))
        {
            throw new ArgumentException("transactions need a non-empty TransactionalId, Acks.All and Idempotent");
        }

        OptionChecks.Defined(Acks);
        OptionChecks.Defined(Compression);
        OptionChecks.Defined(KeyHash);
        OptionChecks.Duration(TransactionTimeout);
        if (CloseTimeout is { Ticks: not 0 } close)
            OptionChecks.Duration(close, nameof(CloseTimeout));
        ArgumentOutOfRangeException.ThrowIfLessThan(Linger, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(BatchBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxInFlightPerPartition, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MaxInFlightPerPartition, SendWindow.MaxSize);
        ArgumentOutOfRangeException.ThrowIfLessThan(BufferBytes, BatchBytes);
        if (MaxBufferBytesPerPartition is { } partitionBytes)
            ArgumentOutOfRangeException.ThrowIfLessThan(partitionBytes, BatchBytes, nameof(MaxBufferBytesPerPartition));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(DeliveryTimeout, TimeSpan.Zero);
        OptionChecks.WarnIfDays(log, Linger);
        OptionChecks.WarnIfDays(log, DeliveryTimeout);
        OptionChecks.WarnIfDays(log, TransactionTimeout);
        OptionChecks.WarnIfDays(log, CloseTimeout.GetValueOrDefault(), nameof(CloseTimeout));
        return this;
    }
}
