using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Partitions.Reading;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.State;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Queues;

/// <summary>The dependencies that all share-partitions of a broker have in common.</summary>
internal sealed record QueueResources
{
    public required IClusterView Cluster { get; init; }

    public required LiveOptions Options { get; init; }

    public required DiscardGate Discards { get; init; }

    public required ResourceLimits Limits { get; init; }

    public required Deadlines Deadlines { get; init; }

    public required DiskReads Decompression { get; init; }

    public required DeadLetterSender DeadLetters { get; init; }

    public required QueueTraffic Traffic { get; init; }

    public required ILogger Logger { get; init; }

    public required StateBudgets Budgets { get; init; }

    /// <summary>
    /// Whether the rules probably cannot change. A proxy that stops looks like an exit too, so that is enough to move a
    /// job to its dead-letter target, but not to discard it.
    /// </summary>
    public Func<bool> HasQuorumExited { get; init; } = () => false;

    public TypedProperties? TypedProperties { get; init; }

    /// <summary>Limits the reads of background indexing, for a broker that takes over many backlogs at once.</summary>
    public Turns Indexing { get; } = new(2);

    public LeaderMemory LeaderMemory =>
        field ?? Interlocked.CompareExchange(ref field, new LeaderMemory(Budgets.ShareState), null) ?? field;

    /// <summary>The budget of one partition, in runs and timers of all its groups.</summary>
    public int MaxEntries => (int)Math.Min(Limits.HeapBytes / 512, ShareBudget.MaxPartitionEntries);

    public long Now => Deadlines.Time.ExpiryNow();

    /// <summary>See <see cref="BrokerEnvironment.SkippedTime"/>.</summary>
    public TimeSpan Skipped =>
        Deadlines.Time is ClusterClock clock ? clock.Locks?.Total ?? clock.Skipped : TimeSpan.Zero;

    /// <summary>See <see cref="SkippedLockTime.Renewing"/>.</summary>
    public IReadOnlySet<string>? Renewing => (Deadlines.Time as ClusterClock)?.Locks?.Renewing;
}
