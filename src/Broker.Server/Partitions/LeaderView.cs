using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>A partition's leader and its Raft term, which clients call the leader epoch.</summary>
/// <param name="Leader"><see cref="BrokerId.None"/> if the leader is unknown, or known to be dead.</param>
internal readonly record struct LeaderView(BrokerId Leader, Term Epoch);
