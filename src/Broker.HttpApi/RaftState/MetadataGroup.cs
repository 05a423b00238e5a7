using Broker.Metadata;
using Broker.Model;
using Broker.Server.Monitoring;
using Broker.Server.Services;

namespace Broker.HttpApi.RaftState;

/// <summary>Presents the metadata quorum in the same form as a partition's group.</summary>
internal static class MetadataGroup
{
    /// <param name="elections">As seen by all reachable brokers.</param>
    public static RaftGroup Describe(
        ClusterId cluster, QuorumDescription quorum, IEnumerable<MetadataElection> elections, long now)
    {
        QuorumMember? leader = quorum.Members
            .FirstOrDefault(member => member.Broker == quorum.Leadership.Leader && member.LogEnd >= 0);
        long lastIndex = quorum.Members.Max(member => member.LogEnd);
        RaftElection[] history = [.. elections
            .OrderByDescending(each => each.Term).ThenBy(each => each.Time).DistinctBy(each => each.Term)
            .Take(MetadataElections.Capacity)
            .Select(each => new RaftElection(each.Term, each.Leader, each.Time, null))];
        long term = leader is null && history is [var latest, ..]
            ? Math.Max(latest.Term, quorum.Leadership.Term)
            : quorum.Leadership.Term;
        return new RaftGroup(ClusterService.MetadataTopic, 0, now, leader?.Broker.Value, term)
        {
            Id = $"{cluster}",
            LastIndex = lastIndex,
            CommitIndex = quorum.Applied,
            Replicas = [.. quorum.Members.Select(DescribeMember)],
            Elections = history,
        };

        RaftReplica DescribeMember(QuorumMember member)
        {
            if (member.LogEnd < 0)
                return new(member.Broker.Value, RaftReplica.Unreachable, null, null, InSync: false);

            List<string> conditions = [];
            if (member.IsListed && !member.Votes)
                conditions.Add("abstaining");
            if (quorum.Diverged.Contains(member.Broker))
                conditions.Add("diverged");
            string role = member == leader ? "leader" : member.IsListed ? "follower" : "observer";
            bool isInSync = conditions.Count == 0 && member.LogEnd >= quorum.Applied;
            return new(member.Broker.Value, role, member.LogEnd, lastIndex - member.LogEnd, isInSync)
            {
                Conditions = conditions,
            };
        }
    }
}
