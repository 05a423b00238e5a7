using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>One follower or learner, as its leader sees it.</summary>
/// <param name="Progress">Its replication progress. The ticks are meaningful only to the core.</param>
/// <param name="End">Its flushed log end offset; null if the leader would have to read that from disk.</param>
/// <param name="Heard">The time since its last message; null if there was none in this term.</param>
/// <param name="CaughtUp">The time since it last reached the leader's log end; null if it has not in this term.</param>
internal sealed record FollowerView(
    ReplicaProgress Progress, Offset? End, TimeSpan? Heard, TimeSpan? CaughtUp, bool IsInSync, bool IsFull);
