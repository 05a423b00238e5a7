using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>The dependencies that all groups of a broker share.</summary>
internal sealed class GroupContext
{
    public required BrokerId Self { get; init; }

    public required ReplicaHostOptions Options { get; init; }

    public required PeerMesh Mesh { get; init; }

    public required VoteLane Votes { get; init; }

    public required CatchUpLane CatchUp { get; init; }

    public required Rebuilds Rebuilds { get; init; }

    public required ReplicaLookups Lookups { get; init; }

    public required MessageValidator Validator { get; init; }

    public required PeerMemory Memory { get; init; }

    /// <summary>Entries that this broker has appended as a leader and not yet written.</summary>
    public required PeerMemory Unwritten { get; init; }

    public required SuccessorRanking Ranking { get; init; }

    /// <summary>See <see cref="ReplicaHost.AvoidLeaders"/>. Replaced as a whole, on any thread.</summary>
    public BrokerId[] AvoidedLeaders { get; set; } = [];

    /// <summary>See <see cref="ReplicaHost.ReplaceLeaders"/>. Replaced as a whole, on any thread.</summary>
    public BrokerId[] SlowLeaders { get; set; } = [];

    public required DiskReserve Reserve { get; init; }

    public required ReplicationMetrics Metrics { get; init; }

    public required Func<BrokerId, int> GraceTicks { get; init; }

    public required ILogger Log { get; init; }

    public required Action<Replica> StatusChanged { get; init; }

    public required FailurePolicy Failures { get; init; }

    public VoteJournal Journal => Votes.Journal;
}
