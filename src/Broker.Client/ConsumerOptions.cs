using Microsoft.Extensions.Logging;

namespace Broker.Client;

/// <summary>
/// How a consumer fetches, joins its group and commits. Immutable; validated when the consumer is created.
/// </summary>
public sealed record ConsumerOptions
{
    /// <summary>The default options.</summary>
    public static readonly ConsumerOptions Default = new();

    /// <summary>
    /// How long a broker waits for <see cref="MinBytes"/> before it responds to a fetch (<c>fetch.max.wait.ms</c>).
    /// Zero or more; default 500 ms.
    /// </summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The maximum size of a fetch response, in bytes (<c>fetch.max.bytes</c>). A larger record batch is still
    /// returned, by itself. At least 1; default 8 MiB.
    /// </summary>
    public int MaxBytes { get; init; } = 8 << 20;

    /// <summary>
    /// The maximum bytes per partition in a fetch response (<c>max.partition.fetch.bytes</c>). At least 1; default 2
    /// MiB.
    /// </summary>
    public int MaxPartitionBytes { get; init; } = 2 << 20;

    /// <summary>The number of unread fetch responses at which prefetching pauses. At least 1; default 4.</summary>
    public int ReadAhead { get; init; } = 4;

    /// <summary>
    /// A broker waits up to <see cref="MaxWait"/> for this many bytes (<c>fetch.min.bytes</c>). At least 1; default 1.
    /// </summary>
    public int MinBytes { get; init; } = 1;

    /// <summary>
    /// The maximum records per batch, and per partition before the next partition's turn. At least 1; default 500.
    /// </summary>
    public int MaxBatchRecords { get; init; } = 500;

    /// <summary>
    /// How long a batch waits for <see cref="MaxBatchRecords"/>, from its first record on. From zero, the default, to
    /// half of <see cref="MaxProcessingTime"/>, toward which it counts.
    /// </summary>
    public TimeSpan BatchWait { get; init; }

    /// <summary>Which transactional records are read (<c>isolation.level</c>). Default: read committed.</summary>
    public Isolation? Isolation { get; init; }

    /// <summary>
    /// Where to read without a valid offset (<c>auto.offset.reset</c>). Default: earliest for typed consumers, an error
    /// for <see cref="Consumer"/>.
    /// </summary>
    public OffsetResetPolicy? OffsetReset { get; init; }

    /// <summary>The consumer's rack. Brokers may direct it to a replica in that rack (KIP-392).</summary>
    public string? Rack { get; init; }

    /// <summary>The consumer group, required to subscribe or commit. Typed consumers only. Default: none.</summary>
    public string? GroupId { get; init; }

    /// <summary>
    /// Makes the consumer a static member (KIP-345), which keeps its partitions if it restarts within the session
    /// timeout. Default: none.
    /// </summary>
    public string? GroupInstanceId { get; init; }

    /// <summary>
    /// The rebalance protocol. Default: the consumer protocol (KIP-848) if the cluster offers it, otherwise classic.
    /// </summary>
    public RebalanceProtocol Protocol { get; init; }

    /// <summary>How the group's partitions are assigned to its members.</summary>
    public AssignmentStrategy Assignor { get; init; }

    /// <summary>Commits stored offsets periodically, on revocation and on disposal. Default true.</summary>
    public bool AutoCommit { get; init; } = true;

    /// <summary>The time between automatic commits. From 1 ms to 24 days; default 1 s.</summary>
    public TimeSpan AutoCommitInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Stores a record's offset when the loop asks for the next record. If records are processed outside the loop body,
    /// turn it off and call <see cref="IConsumerControl.StoreOffset"/>. Default true.
    /// </summary>
    public bool AutoStoreOffsets { get; init; } = true;

    /// <summary>
    /// The member gives up its partitions after this long without a successful heartbeat. A classic group removes it
    /// after the same time; in the consumer protocol, the broker's own setting applies. Up to 24 days; default 45 s.
    /// </summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// The maximum time between heartbeats. At least 1 ms and below <see cref="SessionTimeout"/>; default 1 s.
    /// </summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A member that does not read for this long leaves its group until it reads again (<c>max.poll.interval.ms</c>).
    /// From 1 ms to 24 days; default 5 min.
    /// </summary>
    public TimeSpan MaxProcessingTime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How often a member checks for new partitions, and for topics that match its pattern. From 1 ms to 24 days;
    /// default 10 s.
    /// </summary>
    public TimeSpan SubscriptionRefreshInterval { get; init; } = TimeSpan.FromSeconds(10);

    internal ConsumerOptions WithDefaults(OffsetResetPolicy reset) =>
        this with { Isolation = Isolation ?? Client.Isolation.ReadCommitted, OffsetReset = OffsetReset ?? reset };

    internal ConsumerOptions Validated(ILogger log)
    {
        if (GroupId?.Trim() is "" || GroupInstanceId?.Trim() is "")
            throw new ArgumentException("GroupId and GroupInstanceId must not be empty; set a name or null");
        if (Protocol == RebalanceProtocol.Consumer && Assignor == AssignmentStrategy.CooperativeSticky)
            throw new ArgumentException("the CooperativeSticky assignor needs the Classic or Auto protocol");

        OptionChecks.Defined(Isolation.GetValueOrDefault(), nameof(Isolation));
        OptionChecks.Defined(OffsetReset.GetValueOrDefault(), nameof(OffsetReset));
        OptionChecks.Defined(Protocol);
        OptionChecks.Defined(Assignor);
        OptionChecks.Duration(AutoCommitInterval);
        OptionChecks.Duration(SessionTimeout);
        OptionChecks.Duration(HeartbeatInterval);
        OptionChecks.Duration(MaxProcessingTime);
        OptionChecks.Duration(SubscriptionRefreshInterval);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(HeartbeatInterval, SessionTimeout);
        ArgumentOutOfRangeException.ThrowIfLessThan(MinBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxBatchRecords, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(BatchWait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(BatchWait, MaxProcessingTime.Duration() / 2);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxWait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxPartitionBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(ReadAhead, 1);
        OptionChecks.WarnIfDays(log, MaxWait);
        OptionChecks.WarnIfDays(log, AutoCommitInterval);
        OptionChecks.WarnIfDays(log, SessionTimeout);
        OptionChecks.WarnIfDays(log, MaxProcessingTime);
        OptionChecks.WarnIfDays(log, SubscriptionRefreshInterval);
        return this;
    }
}
