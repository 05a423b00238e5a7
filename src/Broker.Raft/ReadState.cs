using Broker.Model;

namespace Broker.Raft;

/// <summary>The result of <see cref="RaftCore.ReadIndex"/> (§6.4).</summary>
/// <param name="Context">The value passed with the request.</param>
/// <param name="Index">
/// The read is linearizable once the state machine has applied this index. Null if this replica is not the leader, or
/// lost leadership meanwhile: retry on the leader.
/// </param>
internal readonly record struct ReadState(ulong Context, LogIndex? Index);
