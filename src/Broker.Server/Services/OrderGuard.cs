using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Services.Configs;

namespace Broker.Server.Services;

/// <summary>
/// Checks changes that would move ordered groups to other partitions against the share state, because the metadata does
/// not show which groups read a topic. The caller authorizes. Thread-safe.
/// </summary>
internal sealed class OrderGuard(IClusterView cluster, ShareStates states)
{
    private const int ConcurrentGroups = 64;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Sets <see cref="PartitionsWish.HasOrderedReaders"/>; in doubt, to true.</summary>
    public async Task<ImmutableArray<PartitionsWish>> MarkAsync(ImmutableArray<PartitionsWish> requests)
    {
        List<PartitionsWish> marked = [];
        foreach (PartitionsWish request in requests)
        {
            bool isRead = cluster.Image.FindTopic(request.Topic) is { } topic && topic.Partitions.Count < request.Total
                && await FindAsync(topic, OtherOrderedGroups(), static state => state.StartOffset >= 0) is not null;
            marked.Add(request with { HasOrderedReaders = isRead });
        }

        return [.. marked];
    }

    /// <summary>Refuses a change of <see cref="OrderedPartitions.Config"/> while jobs are unfinished.</summary>
    public async Task<(ErrorCode Code, string? Message)?> CheckAsync(ConfigResource resource)
    {
        ClusterImage image = cluster.Image;
        if (resource.Changes.FirstOrDefault(each => each.Name == OrderedPartitions.Config) is not { } change
            || image.FindTopic(resource.Name) is not { } topic)
        {
            return null;
        }

        // The planner reports invalid values.
        string? text = change.Operation == ConfigOperation.Delete ? "-1" : change.Value;
        if (!int.TryParse(text, CultureInfo.InvariantCulture, out int count) || count is < -1 or 0
            || count > topic.Partitions.Count || OrderedPartitions.Of(topic, count) == OrderedPartitions.Of(topic))
        {
            return null;
        }

        string[] own = image.FindQueue(topic) is { Ordering: not ShareOrdering.None } ? [topic.Name] : [];
        return await FindAsync(topic, own.Concat(OtherOrderedGroups()), static state => state.Backlog > 0) switch
        {
            null => null,
            { Error: ErrorCode.None } => (
                ErrorCode.PolicyViolation,
                $"Changing {OrderedPartitions.Config} would reorder the unfinished jobs of '{topic.Name}'. Stop its "
                + $"producers and let the jobs finish, or set {ShareConfigTable.Ordering}=none for the change."),
            _ => (
                ErrorCode.LeaderNotAvailable,
                $"The unfinished jobs of '{topic.Name}' cannot be counted: a partition has no reachable leader."),
        };
    }

    private IEnumerable<string> OtherOrderedGroups()
    {
        ClusterImage image = cluster.Image;
        return from each in image.GroupConfigs.Keys.Select(image.GroupOf)
               where each is { Ordering: not ShareOrdering.None, Kind.OwnsTopic: false }
               select each.Name;
    }

    /// <summary>The first state in the topic's ordered partitions that matches or could not be read.</summary>
    private async Task<ShareStateResult?> FindAsync(
        TopicImage topic, IEnumerable<string> groups, Func<ShareStateResult, bool> matches)
    {
        PartitionId[] ids =
            [.. Enumerable.Range(0, OrderedPartitions.Of(topic)).Select(i => new PartitionId(topic.Id, i))];
        foreach (string[] chunk in groups.Chunk(ConcurrentGroups))
        {
            Task<ShareStateResult[]>[] calls =
                Array.ConvertAll(chunk, group => states.DescribeAsync(group, ids, Timeout, CancellationToken.None));
            ShareStateResult? found = null;
            foreach (Task<ShareStateResult[]> call in calls)
                found = Array.Find(await call, each => each.Error != ErrorCode.None || matches(each)) ?? found;
            if (found is not null)
                return found;
        }

        return null;
    }
}
