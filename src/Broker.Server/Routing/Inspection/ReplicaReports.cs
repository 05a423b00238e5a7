using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Handlers.Dispatch;

namespace Broker.Server.Routing.Inspection;

/// <summary>Builds the report of a replica. It has the same values as a DescribeQuorum response.</summary>
internal static class ReplicaReports
{
    public static ReplicaReport Of(TopicPartition name, BrokerId broker, GroupView view)
    {
        DescribeQuorumResponse.PartitionData partition =
            new() { LeaderId = view.Status.Leader, LeaderEpoch = view.Status.Term.Value, Raft = new() };
        var encoding = new QuorumEncoding(view, broker);
        encoding.FillOwn(partition.Raft);
        if (view.Status.IsLeader)
            encoding.FillMembers(partition, partition.Raft);
        return Of(name, broker, partition);
    }

    private static ReplicaReport Of(
        TopicPartition name, BrokerId broker, DescribeQuorumResponse.PartitionData partition)
    {
        DescribeQuorumResponse.RaftState raft = partition.Raft!;
        return new ReplicaReport
        {
            Partition = name,
            Broker = broker,
            Role = raft.Role,
            Leader = partition.LeaderId,
            Term = partition.LeaderEpoch,
            FirstIndex = raft.FirstIndex,
            LastIndex = raft.LastIndex,
            FlushedIndex = raft.FlushedIndex,
            CommitIndex = raft.CommitIndex,
            LogStart = raft.LogStartOffset,
            LogEnd = raft.LogEndOffset,
            HighWatermark = raft.Role == "leader" ? partition.HighWatermark : -1,
            HeldBackBy = raft.HeldBackBy,
            Abstains = raft.Abstains,
            IsCorrupt = raft.Damaged,
            NeedsSnapshot = raft.BeginsAnew,
            IsStorageFull = raft.StorageFull,
            IsHibernating = raft.Asleep,
            Voters = raft.Voters,
            Outgoing = raft.Outgoing,
            Learners = raft.Learners,
            IsConfigurationCommitted = raft.ConfigurationCommitted,
            Followers = [.. raft.Followers.Select(each => new FollowerReport(
                each.FollowerId, each.State, each.MatchIndex, EndOf(each.FollowerId),
                each.HeardMs < 0 ? null : each.HeardMs, each.InSync, each.Abstains))],
            Elections = [.. raft.Elections.Select(
                each => new ElectionReport(each.Term, each.LeaderId, each.AtMs, each.Reason))],
        };

        long EndOf(BrokerId follower) =>
            partition.CurrentVoters.FirstOrDefault(each => each.ReplicaId == follower)?.LogEndOffset
            ?? partition.Observers.FirstOrDefault(each => each.ReplicaId == follower)?.LogEndOffset ?? -1;
    }
}
