using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Health;

namespace Broker.HttpApi.RaftState;

/// <summary>Combines the reports of a partition's replicas into one view of its group.</summary>
internal static class PartitionGroups
{
    private const int MaxElections = 20;

    public static RaftGroup Describe(
        TopicImage topic, int index, ReplicaReport[] reports, IReadOnlyList<BrokerId> unreachable, long now)
    {
        var id = new TopicPartition(topic.Name, index);
        PartitionImage image = topic.Partitions[index];
        int term = reports.Select(report => report.Term).DefaultIfEmpty(image.Term.Value).Max();

        // A deposed leader may not have seen the newer term yet.
        ReplicaReport? leader = reports.FirstOrDefault(report => report.IsLeader && report.Term == term);
        return new RaftGroup(id.Topic, id.Partition, now, leader?.Broker.Value, term)
        {
            Id = $"{new PartitionId(topic.Id, index)}",
            LastIndex = leader?.LastIndex ?? reports.Max(report => (long?)report.LastIndex),
            CommitIndex = leader?.CommitIndex ?? reports.Max(report => (long?)report.CommitIndex),
            HighWatermark = leader?.HighWatermark,
            Hibernating = leader?.IsHibernating == true,
            Replicas = [.. image.Replicas.Order().Select(broker => DescribeReplica(
                broker,
                reports.FirstOrDefault(report => report.Broker == broker),
                leader,
                unreachable.Contains(broker)))],
            Elections = [.. ElectionsOf(reports).Take(MaxElections).Select(each => new RaftElection(
                each.Term, each.Leader.Value, each.Time, ReasonOf(each)))],
        };
    }

    // One per term, latest first. The winner's report has the reason; otherwise the earliest is the most accurate.
    private static IEnumerable<ElectionReport> ElectionsOf(ReplicaReport[] reports) => reports
        .SelectMany(report => report.Elections)
        .OrderBy(each => (-each.Term, each.Reason.Length == 0, each.Time)).DistinctBy(each => each.Term);

    private static RaftReplica DescribeReplica(
        BrokerId broker, ReplicaReport? own, ReplicaReport? leader, bool isUnreachable)
    {
        FollowerReport? tracked = leader?.Followers.FirstOrDefault(follower => follower.Broker == broker);

        // A new leader's match index is 0 until the follower responds, which says nothing about the follower's log.
        long? match = tracked is { Match: > 0 } ? tracked.Match : own?.FlushedIndex;
        long? lag = leader?.LastIndex - match;
        string role = isUnreachable ? RaftReplica.Unreachable
            : own is null ? "starting"
            : (leader ?? own).Learners.Contains(broker) ? "learner"
            : own.Role;
        bool isInSync = own is not null && (leader?.Broker == broker || tracked?.IsInSync == true);
        return new RaftReplica(broker.Value, role, match, lag < 0 ? null : lag, isInSync)
        {
            Term = own?.Term,
            LastContactMs = tracked?.HeardMs,
            Conditions = own is null ? [] : [.. ConditionsOf(own)],
        };
    }

    private static IEnumerable<string> ConditionsOf(ReplicaReport replica)
    {
        if (replica.Abstains)
            yield return "abstaining";
        if (replica.IsCorrupt)
            yield return "corrupt";
        if (replica.NeedsSnapshot)
            yield return "needsSnapshot";
        if (replica.IsStorageFull)
            yield return "diskFull";
    }

    private static string? ReasonOf(ElectionReport election) => election.Reason switch
    {
        "asked" => "initialElection",
        "silence" => "electionTimeout",
        "processGone" => "leaderExited",
        "handedOver" => "leadershipTransfer",
        "" => null,
        string other => other,
    };
}
