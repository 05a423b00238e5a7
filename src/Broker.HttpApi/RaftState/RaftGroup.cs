using System.Text.Json.Serialization;

namespace Broker.HttpApi.RaftState;

/// <summary>A Raft group as its reachable replicas report it. Times are Unix milliseconds.</summary>
internal sealed record RaftGroup(string Topic, int Partition, long Time, int? Leader, long Term)
{
    /// <summary>Differs after the topic or the cluster is created again.</summary>
    public required string Id { get; init; }

    public long? LastIndex { get; init; }

    public long? CommitIndex { get; init; }

    public long? HighWatermark { get; init; }

    public bool Hibernating { get; init; }

    public required IReadOnlyList<RaftReplica> Replicas { get; init; }

    /// <summary>Newest first.</summary>
    public required IReadOnlyList<RaftElection> Elections { get; init; }
}

/// <param name="Role">leader, follower, preCandidate, candidate, learner, observer, starting or unreachable.</param>
/// <param name="MatchIndex">The last entry known to be on the replica.</param>
/// <param name="Lag">In entries, relative to the leader's log.</param>
internal sealed record RaftReplica(int Broker, string Role, long? MatchIndex, long? Lag, bool InSync)
{
    public const string Unreachable = "unreachable";

    public long? Term { get; init; }

    public double? LastContactMs { get; init; }

    public IReadOnlyList<string> Conditions { get; init; } = [];
}

/// <param name="Reason">Only the winner knows it, and only for partitions.</param>
internal sealed record RaftElection(long Term, int Leader, long Time, string? Reason);

[JsonSerializable(typeof(Page<RaftGroup>))]
internal sealed partial class RaftJson : JsonSerializerContext;
