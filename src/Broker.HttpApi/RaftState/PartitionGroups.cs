using Broker.Client.Replicas;
using Broker.Metadata;
using Broker.Model;

namespace Broker.HttpApi.RaftState;

/// <summary>Combines the reports of a partition's replicas into one view of its group.</summary>
internal static class PartitionGroups
{
    private const int MaxElections = 20;

    public static RaftGroup Describe(TopicImage topic, int index, ReplicaSurvey survey, long now)
    {
        var id = new TopicPartition(topic.Name, index);
        PartitionImage image = topic.Partitions[index];
        IReadOnlyList<ReplicaDescription> reports = survey.Of(id);
        int term = reports.Select(report => report.Term.Value).DefaultIfEmpty(image.Term.Value).Max();

        // A deposed leader may not have seen the newer term yet.
        ReplicaDescription? leader = reports.FirstOrDefault(report => report.IsLeader && report.Term.Value == term);
        return new RaftGroup(id.Topic, id.Partition, now, leader?.Broker.Value, term)
        {
            Id = $"{new PartitionId(topic.Id, index)}",
            LastIndex = leader?.LastIndex.Value ?? reports.Max(report => (long?)report.LastIndex.Value),
            CommitIndex = leader?.CommitIndex.Value ?? reports.Max(report => (long?)report.CommitIndex.Value),
            HighWatermark = leader?.HighWatermark,
            Hibernating = leader?.IsAsleep == true,
            Replicas = [.. image.Replicas.Order().Select(broker => DescribeReplica(
                broker,
                reports.FirstOrDefault(report => report.Broker == broker),
                leader,
                survey.Silent.ContainsKey(broker)))],
            Elections = [.. survey.ElectionsOf(id).Take(MaxElections).Select(each => new RaftElection(
                each.Term.Value, each.Leader.Value, each.At.ToUnixTimeMilliseconds(), ReasonOf(each)))],
        };
    }

    private static RaftReplica DescribeReplica(
        BrokerId broker, ReplicaDescription? own, ReplicaDescription? leader, bool isUnreachable)
    {
        FollowerDescription? tracked = leader?.Followers.FirstOrDefault(follower => follower.Broker == broker);

        // A new leader's match index is 0 until the follower responds, which says nothing about the follower's log.
        long? match = tracked is { Match.Value: > 0 } ? tracked.Match.Value : own?.FlushedIndex.Value;
        long? lag = leader?.LastIndex.Value - match;
        string role = isUnreachable ? RaftReplica.Unreachable
            : own is null ? "starting"
            : (leader ?? own).Learners.Contains(broker) ? "learner"
            : own.Role;
        bool isInSync = own is not null && (leader?.Broker == broker || tracked?.IsInSync == true);
        return new RaftReplica(broker.Value, role, match, lag < 0 ? null : lag, isInSync)
        {
            Term = own?.Term.Value,
            LastContactMs = tracked?.Heard?.TotalMilliseconds,
            Conditions = own is null ? [] : [.. ConditionsOf(own)],
        };
    }

    private static IEnumerable<string> ConditionsOf(ReplicaDescription replica)
    {
        if (replica.Abstains)
            yield return "abstaining";
        if (replica.IsDamaged)
            yield return "corrupt";
        if (replica.BeginsAnew)
            yield return "needsSnapshot";
        if (replica.IsStorageFull)
            yield return "diskFull";
    }

    private static string? ReasonOf(ElectionDescription election) => election.Reason switch
    {
        "asked" => "initialElection",
        "silence" => "electionTimeout",
        "processGone" => "leaderExited",
        "handedOver" => "leadershipTransfer",
        "" => null,
        string other => other,
    };
}
