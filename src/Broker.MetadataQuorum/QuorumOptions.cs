using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>A broker's settings for the metadata quorum.</summary>
/// <param name="Directory">Holds the log, snapshots, term and vote. Created if missing; its parent must exist.</param>
/// <param name="Self">This broker.</param>
/// <param name="Incarnation">The data directory's first incarnation.</param>
/// <param name="Voters">
/// The configured voters. They apply only to the first start; then the log defines the voters.
/// </param>
internal sealed record QuorumOptions(
    string Directory, BrokerId Self, Incarnation Incarnation, ImmutableArray<BrokerId> Voters)
{
    /// <summary>A bound of the election timeout. Each voter uses its own part of the range between the two.</summary>
    public TimeSpan ShortestElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <inheritdoc cref="ShortestElectionTimeout"/>
    public TimeSpan LongestElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(600);

    /// <summary>
    /// In shortest election timeouts: how long a follower of an idle quorum waits for DotNext's slow heartbeat.
    /// </summary>
    internal int SuspendedTimeouts { get; init; } = 18;

    /// <summary>How long a voter waits for another one that is unreachable, before it reconnects.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of entries after which a snapshot of the image replaces them.</summary>
    public int EntriesPerSnapshot { get; init; } = 10_000;

    /// <summary>How often the snapshot is rewritten, so that bit rot in older files does no harm.</summary>
    public TimeSpan RenewalInterval { get; init; } = TimeSpan.FromDays(1);

    /// <summary>
    /// The bytes of recent entries kept in memory for observers. One that lags further gets the image.
    /// </summary>
    public int FollowedBytes { get; init; } = 4 << 20;

    /// <summary>The disk reserve, which keeps this log writable on a full disk.</summary>
    public DiskReserve Reserve { get; init; } = DiskReserve.None;

    /// <summary>Receives the log's disk operations, including the flushes that DotNext performs itself.</summary>
    public DiskActivity? DiskActivity { get; init; }

    /// <summary>The broker's shared tick, for periodic work.</summary>
    public TimeProvider? Ticks { get; init; }

    /// <summary>The incarnation with which this broker registers. It changes when the vote journal is lost.</summary>
    public Incarnation Registered { get; init; } = Incarnation;

    /// <summary>The cluster that the data directory has joined, if any. A member never bootstraps again.</summary>
    public ClusterId Cluster { get; init; }

    /// <summary>The initial feature level, if this broker bootstraps the cluster.</summary>
    public int FoundingLevel { get; init; } = FeatureLevel.Newest;

    /// <summary>The longest that an observer's fetch waits for a change before it returns without entries.</summary>
    public TimeSpan LongestPoll { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The timeout of a voter change, including the new voter's catch-up.</summary>
    public TimeSpan ChangePatience { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The pause after a peer could not be reached.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMilliseconds(100);
}
