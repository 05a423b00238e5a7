using Microsoft.Extensions.Logging;

namespace Broker.Client;

/// <summary>How a consumer fetches, joins its group and commits. Immutable.</summary>
public sealed record ConsumerOptions
{
    public static readonly ConsumerOptions Default = new();

    /// <summary>How long a broker may wait for new records before it answers with none. Default 500 ms.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The most that one response brings, in bytes; a larger batch still comes, alone. Default 8 MiB.
    /// </summary>
    public int MaxBytes { get; init; } = 8 << 20;

    /// <summary>The most that one response brings of one partition, in bytes. Default 2 MiB.</summary>
    public int MaxPartitionBytes { get; init; } = 2 << 20;

    /// <summary>Responses that may wait to be read before fetching pauses. Default 4.</summary>
    public int ReadAhead { get; init; } = 4;

    /// <summary>A broker waits up to <see cref="MaxWait"/> for this many bytes. Default 1.</summary>
    public int MinBytes { get; init; } = 1;

    /// <summary>Records per batch, and per partition before the next partition's turn. Default 500.</summary>
    public int MaxBatchRecords { get; init; } = 500;

    /// <summary>Default: read committed for typed consumers, read uncommitted for <see cref="Consumer"/>.</summary>
    public Isolation? Isolation { get; init; }

    /// <summary>Default: earliest for typed consumers, an error for <see cref="Consumer"/>.</summary>
    public OffsetResetPolicy? OffsetReset { get; init; }

    /// <summary>The consumer's rack. Brokers may direct it to a replica in that rack (KIP-392).</summary>
    public string? Rack { get; init; }

    /// <summary>The group, which subscribing and committing need. Typed consumers only.</summary>
    public string? GroupId { get; init; }

    /// <summary>Makes a static member, which keeps its partitions across a restart within the session.</summary>
    public string? GroupInstanceId { get; init; }

    /// <summary>Default: the consumer protocol (KIP-848) if the cluster offers it, otherwise classic.</summary>
    public RebalanceProtocol Protocol { get; init; }

    /// <summary>How the group's partitions are assigned to its members.</summary>
    public AssignmentStrategy Assignor { get; init; }

    /// <summary>Commits stored offsets periodically, on revocation and on disposal. Default true.</summary>
    public bool AutoCommit { get; init; } = true;

    /// <summary>The time between automatic commits. Default 1 s.</summary>
    public TimeSpan AutoCommitInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Stores a record's offset when the loop asks for the next record. If records are processed outside the loop body,
    /// turn it off and call <see cref="IConsumerControl.StoreOffset"/>. Default true.
    /// </summary>
    public bool AutoStoreOffsets { get; init; } = true;

    /// <summary>
    /// After a loop ends by an exception or a <c>break</c>, the next loop starts with the interrupted record or batch,
    /// unless that was stored or committed. Default false: the next loop continues after it, and commits are held
    /// (<see cref="IConsumerControl.HeldOffsets"/>).
    /// </summary>
    public bool RedeliverInterrupted { get; init; }

    /// <summary>
    /// The member gives up its partitions after this long without a successful heartbeat. A classic group removes it
    /// after the same time; in the consumer protocol, the broker's own setting applies. Default 45 s.
    /// </summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>The longest time between heartbeats. Default 1 s.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>A member that does not read for this long leaves its group until it does. Default 5 min.</summary>
    public TimeSpan MaxProcessingTime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How often a member looks for new partitions and topics that match its pattern. Default 10 s.</summary>
    public TimeSpan SubscriptionRefreshInterval { get; init; } = TimeSpan.FromSeconds(10);

    internal ConsumerOptions WithDefaults(Isolation isolation, OffsetResetPolicy reset) =>
        this with { Isolation = Isolation ?? isolation, OffsetReset = OffsetReset ?? reset };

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
