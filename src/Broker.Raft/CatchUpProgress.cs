using Broker.Model;

namespace Broker.Raft;

/// <summary>A follower's own measure of how far it lags.</summary>
/// <param name="Persisted">The last persisted entry that is known to match the leader's log.</param>
/// <param name="LeaderCommit">The highest commit index that the leader has sent.</param>
internal readonly record struct CatchUpProgress(LogIndex Persisted, LogIndex LeaderCommit);
