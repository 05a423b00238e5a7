namespace Broker.Client.EntityFrameworkCore;

/// <summary>Limits and timing of an outbox and its relay. Immutable.</summary>
public sealed record OutboxOptions
{
    /// <summary>Whether this instance may publish. If false, it only saves records. Default true.</summary>
    public bool Relay { get; init; } = true;

    /// <summary>
    /// How often an idle relay polls for records. A save in its own process wakes it at once. From 1 ms to 1 h; default
    /// 500 ms.
    /// </summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long an instance waits before it replaces a relay that has crashed. From 100 ms to 1 h; default 10 s.
    /// </summary>
    public TimeSpan LeaseDuration { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum records that are loaded and published together. At least 1; default 2,000.</summary>
    public int MaxBatchRecords { get; init; } = 2000;

    /// <summary>The maximum bytes in a batch. A larger record is published alone. At least 1; default 8 MiB.</summary>
    public int MaxBatchBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// The maximum size of a record in bytes; larger ones are rejected. Keep it below <c>max.message.bytes</c>. At
    /// least 1; default 1,000,000.
    /// </summary>
    public int MaxRecordBytes { get; init; } = 1_000_000;

    /// <summary>
    /// New records are rejected while a periodic check finds this many unpublished. At least 1; default 10 million.
    /// </summary>
    public int MaxPendingRecords { get; init; } = 10_000_000;

    /// <summary>
    /// The health check fails while a record has been unpublished for longer. Positive; default 1 min.
    /// </summary>
    public TimeSpan MaxPendingTime { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Must be the same for all instances of one database, and used by nothing else. The default is <c>outbox-</c>
    /// followed by a random id that is stored in the database. If the ACLs do not allow that, it gets the prefix of the
    /// application's topics or its user name, as in <c>billing.outbox-ID</c>.
    /// </summary>
    public string? TransactionalId { get; init; }

    internal OutboxOptions Validated()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(PollInterval, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(PollInterval, TimeSpan.FromHours(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(LeaseDuration, TimeSpan.FromMilliseconds(100));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(LeaseDuration, TimeSpan.FromHours(1));
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxBatchRecords);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxBatchBytes);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxRecordBytes);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxPendingRecords);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(MaxPendingTime, TimeSpan.Zero);
        if (TransactionalId is not null)
            ArgumentException.ThrowIfNullOrWhiteSpace(TransactionalId);
        return this;
    }
}
