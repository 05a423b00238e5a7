using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;

namespace Broker.Server.Reconciliation;

/// <summary>The difference between the local replicas and those that the image assigns to this broker. Pure.</summary>
/// <param name="Start">Assigned and not running, in order.</param>
/// <param name="Keep">Assigned and running; the settings may have changed.</param>
/// <param name="Delete">Local, and the deletion of the topic is committed.</param>
/// <param name="Remove">Local, and the reassignment away from this broker is committed.</param>
/// <param name="SetAside">Local, but not listed in the image. Never deleted, because the image may be wrong.</param>
internal sealed record ReplicaPlan(
    IReadOnlyList<ReplicaAssignment> Start,
    IReadOnlyList<ReplicaAssignment> Keep,
    IReadOnlyList<PartitionId> Delete,
    IReadOnlyList<PartitionId> Remove,
    IReadOnlyList<PartitionId> SetAside)
{
    /// <param name="here">Running or on disk.</param>
    /// <param name="topics">Limits the plan, and then <paramref name="here"/> must be limited likewise.</param>
    public static ReplicaPlan Make(
        ClusterImage image,
        BrokerId self,
        TopicConfigDefaults defaults,
        IReadOnlySet<PartitionId> running,
        IEnumerable<PartitionId> here,
        IReadOnlySet<TopicId>? topics = null)
    {
        List<ReplicaAssignment> start = [], keep = [];
        HashSet<PartitionId> assigned = [];
        IEnumerable<TopicImage>? limited =
            topics?.Select(image.FindTopic).OfType<TopicImage>().OrderBy(topic => topic.Name, StringComparer.Ordinal);
        foreach (TopicImage topic in limited ?? image.Topics.Values)
        {
            TopicSettings settings = defaults.SettingsOf(topic);
            QueueTerms? queue = null;
            for (int i = 0; i < topic.Partitions.Count; i++)
            {
                PartitionImage partition = topic.Partitions[i];
                if (!partition.Replicas.Contains(self))
                    continue;

                var id = new PartitionId(topic.Id, i);
                assigned.Add(id);
                (running.Contains(id) ? keep : start).Add(new ReplicaAssignment(
                    id,
                    topic.Name,
                    partition.Original,
                    partition.Original[0] == self,
                    settings,
                    image.IsPredecessors(partition, self))
                {
                    IsOnlyReplica = partition.Replicas.Length == 1,
                    IsRestoring = image.TopicRestores.ContainsKey(topic.Id),
                    Gaps = image.GapsOf(id),
                    FirstEpoch = new(image.TopicOrigins.GetValueOrDefault(topic.Id)?.FirstEpoch ?? 0),
                    Queue = queue ??= image.GroupOf(topic.Name).Terms,
                });
            }
        }

        PartitionId[] unlisted = [.. here.Where(id => !assigned.Contains(id)).Distinct().Order()];
        PartitionId[] deleted = [.. unlisted.Where(id => image.DeletedTopics.ContainsKey(id.Topic))];
        PartitionId[] removed =
            [.. unlisted.Where(id => image.FindPartition(id) is { } partition && partition.Removed.Contains(self))];
        return new ReplicaPlan(start, keep, deleted, removed, [.. unlisted.Except(deleted).Except(removed)]);
    }
}
