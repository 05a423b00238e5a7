using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Controller.Balancing;
using Broker.Server.Controller.Messages;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Describes the balancer and what constrains its plans, on any broker. Thread-safe.</summary>
/// <param name="route">Null where no metadata leader can be reached, as in a handler test.</param>
internal sealed class BalancerService(
    IClusterView cluster, ControllerRoute? route, LiveOptions options, Authorizer authorizer)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    public double DiskThreshold => options.At(cluster.Image).Balancer.Limits.DiskThreshold;

    /// <summary>Lists only the moves of topics that the caller may describe.</summary>
    public async Task<(ChangeResult Error, BalancerReport? Report)> DescribeAsync(CallContext call, bool isPreview)
    {
        if (authorizer.Denial(call, AclOperation.Describe, Resource.Cluster) is { } denial)
            return (denial, null);

        TimeSpan timeout = call.Timeout < MaxWait ? call.Timeout : MaxWait;
        if (route is null || await route.AskAsync(new DescribeBalancer(isPreview), timeout, call.Cancellation)
            is not { Balancer: { } report })
        {
            return (ChangeResult.NoLeader, null);
        }

        MoveReport[] Visible(MoveReport[] moves) => [.. moves.Where(move => authorizer.CanSeeTopic(call, move.Topic))];

        return (default, report with
        {
            Running = Visible(report.Running),
            Planned = Visible(report.Planned),
            Recent = Visible(report.Recent),
        });
    }

    /// <summary>Each broker's replicas, and how many belong to topics that the caller may not describe.</summary>
    public Dictionary<BrokerId, (int Total, int Hidden)> CountReplicas(CallContext call)
    {
        ClusterImage image = cluster.Image;
        Dictionary<BrokerId, (int Total, int Hidden)> counts = image.Brokers.Keys.ToDictionary(id => id, _ => (0, 0));
        foreach (TopicImage topic in image.Topics.Values)
        {
            int hidden = authorizer.CanSeeTopic(call, topic.Name) ? 0 : 1;
            foreach (BrokerId replica in topic.Partitions.SelectMany(partition => partition.Replicas))
            {
                (int Total, int Hidden) count = counts.GetValueOrDefault(replica);
                counts[replica] = (count.Total + 1, count.Hidden + hidden);
            }
        }

        return counts;
    }

    /// <summary>The pinned partitions of the topics that the caller may describe.</summary>
    public IEnumerable<(string Topic, int[] Partitions)> Pinned(CallContext call) =>
        from topic in cluster.Image.Topics.Values
        let pinned = Enumerable.Range(0, topic.Partitions.Count).Where(i => topic.Partitions[i].IsPinned).ToArray()
        where pinned.Length > 0 && authorizer.CanSeeTopic(call, topic.Name)
        select (topic.Name, pinned);

    /// <summary>The topics that have leader racks, among those that the caller may describe.</summary>
    public IEnumerable<(string Topic, IReadOnlyList<string> Racks)> ListLeaderRacks(CallContext call) =>
        from topic in cluster.Image.Topics.Values
        let racks = LeaderRacks.Of(cluster.Image, topic.Configs).Names
        where racks.Count > 0 && authorizer.CanSeeTopic(call, topic.Name)
        select (topic.Name, racks);
}
