using Broker.Raft;

namespace Broker.Replication;

/// <summary>The components of a group whose log has been opened and replayed.</summary>
internal sealed record GroupParts(
    GroupLog Log, IReplicaStateMachine Machine, RaftCore Core, string Directory, bool IsRelaxed);
