using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>An election that a replica on this broker has observed.</summary>
/// <param name="At">When this replica won the election, or first learned of the winner.</param>
/// <param name="Reason">Why the leader campaigned. Only the leader knows that, so it is none for other leaders.</param>
internal readonly record struct ElectionRecord(
    PartitionId Partition, Term Term, BrokerId Leader, DateTimeOffset At, CampaignReason Reason);
