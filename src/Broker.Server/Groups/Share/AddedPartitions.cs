using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Security;

namespace Broker.Server.Groups.Share;

/// <summary>
/// Starts the share groups that have a dead-letter topic in the partitions added to their topics, as their first fetch
/// would. Retention waits for dead letters only where a group has state. Runs on the coordinator. Not thread-safe.
/// </summary>
internal sealed class AddedPartitions(
    IClusterView cluster, GroupCoordinators groups, ShareStates states, ShareGroupOptions options)
{
    private const int Concurrency = 32;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    // By group, the added partitions in which it is known to have state.
    private Dictionary<string, HashSet<PartitionId>> _started = [];

    public async Task SweepAsync(CancellationToken stop)
    {
        Dictionary<string, HashSet<PartitionId>> before = _started;
        _started = [];
        List<(GroupCoordinator Coordinator, string Group)> due = [];
        foreach (GroupCoordinator coordinator in groups.All())
        {
            foreach (ShareGroup share in coordinator.Look(view => view.ShareGroups()).Found ?? [])
            {
                PartitionId[] added = AddedTo(share);
                if (added is [] || options.For(share.Id, cluster.Image).DeadLetterTopic is null)
                    continue;
                _started[share.Id] = [.. added.Intersect(before.GetValueOrDefault(share.Id) ?? [])];
                if (_started[share.Id].Count < added.Length)
                    due.Add((coordinator, share.Id));
            }
        }

        CallContext self = CallContext.OfBroker(cluster.Self, stop) with { Timeout = Timeout };
        foreach (var batch in due.Chunk(Concurrency))
            await Waiting.AllAsync(batch.Select(each => each.Coordinator.WhilePresentAsync(each.Group, StartAsync)));

        async Task StartAsync(ShareGroup share)
        {
            PartitionId[] missing = [.. AddedTo(share).Except(_started[share.Id])];
            ShareStateResult[] results = await states.RunAsync(self, share.Id, missing, new StateOperation.Start());
            _started[share.Id].UnionWith(missing.Where((_, index) => results[index].Error == ErrorCode.None));
        }
    }

    /// <summary>A queue keeps the jobs of its own group without state.</summary>
    private PartitionId[] AddedTo(ShareGroup share) =>
    [
        .. from initial in share.InitialTopics
           let topic = cluster.Image.FindTopic(initial.Value.Id)
           where topic is not null && share.Topics.Contains(topic.Name)
               && cluster.Image.FindQueue(topic)?.Name != share.Id
           from index in Enumerable.Range(0, topic!.Partitions.Count).Skip(initial.Value.Partitions)
           select new PartitionId(initial.Value.Id, index),
    ];
}
