using Broker.Model;

namespace Broker.Client.Voters;

/// <summary>The metadata quorum: the Raft group that replicates the cluster's metadata.</summary>
/// <param name="Leader">The leader, or <see cref="BrokerId.None"/> during an election.</param>
/// <param name="Epoch">The leader epoch, which is the Raft term.</param>
/// <param name="HighWatermark">The last index that the responding broker knows to be committed.</param>
/// <param name="Voters">The voters, sorted by id.</param>
/// <param name="Observers">The brokers that follow the log without voting, sorted by id.</param>
internal sealed record QuorumDescription(
    BrokerId Leader,
    Term Epoch,
    long HighWatermark,
    IReadOnlyList<QuorumReplica> Voters,
    IReadOnlyList<QuorumReplica> Observers
)
{
    /// <summary>The brokers whose metadata differs from the other brokers' at the same log index.</summary>
    public IReadOnlyList<BrokerId> Diverged { get; init; } = [];
}
