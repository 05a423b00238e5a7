using Broker.Protocol.Compression;
using Microsoft.Extensions.Logging;

namespace Broker.Client;

/// <summary>How a producer batches, sends and gives up. Immutable.</summary>
public sealed record ProducerOptions
{
    public static readonly ProducerOptions Default = new();

    /// <summary>What a record's acknowledgement means. Default <see cref="Acks.All"/>.</summary>
    public Acks Acks { get; init; } = Acks.All;

    /// <summary>
    /// Numbers the batches so that a retry is never written twice and order per partition holds (KIP-98).
    /// Needs <see cref="Acks.All"/>; ignored without. Default true.
    /// </summary>
    public bool Idempotent { get; init; } = true;

    /// <summary>How long a record may wait for company before it is sent. Default 2 ms.</summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// A batch that has reached this many bytes is closed. A record larger than it travels alone. Default 512 KiB.
    /// </summary>
    public int BatchBytes { get; init; } = 512 * 1024;

    /// <summary>
    /// Bytes of records that may wait for their acknowledgement; beyond it sending waits. Default 64 MiB.
    /// </summary>
    public long BufferBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// How long a record is tried before it fails, from the moment it was handed over. Default 2 min.
    /// </summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>How batches are compressed. Default not at all.</summary>
    public CompressionType Compression { get; init; } = CompressionType.None;

    /// <summary>The hash that maps keys to partitions. Default: murmur2, as in the Java client.</summary>
    public KeyHash KeyHash { get; init; }

    /// <summary>Places records that name no partition, instead of <see cref="KeyHash"/>.</summary>
    public IPartitioner? Partitioner { get; init; }

    /// <summary>
    /// Makes the producer transactional: it sends only inside transactions, and fences earlier producers with this id.
    /// </summary>
    public string? TransactionalId { get; init; }

    /// <summary>The coordinator aborts a transaction that stays open this long. Default 1 min.</summary>
    public TimeSpan TransactionTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long disposal waits for unacknowledged records before it fails them. Default: until each has its result,
    /// which <see cref="DeliveryTimeout"/> limits.
    /// </summary>
    public TimeSpan? CloseTimeout { get; init; }

    /// <summary>
    /// The meaning of a key or value of <c>ReadOnlyMemory&lt;byte&gt;.Empty</c>, to which C# converts a null array.
    /// True: no key, or a tombstone. False: zero bytes. Default: as true, with one warning per producer.
    /// </summary>
    public bool? EmptyMemoryIsNull { get; init; }

    /// <summary>
    /// The first send to a topic throws <see cref="UnreachableException"/> at once if no broker is reachable. Default
    /// false: it is retried, and then throws a <see cref="RequestException"/> with that as its inner exception.
    /// </summary>
    public bool FailFastIfUnreachable { get; init; }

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
        ArgumentOutOfRangeException.ThrowIfLessThan(BufferBytes, BatchBytes);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(DeliveryTimeout, TimeSpan.Zero);
        OptionChecks.WarnIfDays(log, Linger);
        OptionChecks.WarnIfDays(log, DeliveryTimeout);
        OptionChecks.WarnIfDays(log, TransactionTimeout);
        OptionChecks.WarnIfDays(log, CloseTimeout.GetValueOrDefault(), nameof(CloseTimeout));
        return this;
    }
}
