using Broker.Server.Controller;
using Broker.Server.Groups;
using Broker.Server.Partitions;
using Broker.Server.Queues;

namespace Broker.Server.Monitoring;

/// <summary>This broker's part of each topic's size, traffic and lag. It wakes no Raft group. Thread-safe.</summary>
internal sealed class TopicActivity(
    IClusterView cluster,
    HostedPartitions partitions,
    TopicRates rates,
    ConsumerLag consumers,
    GroupCoordinators groups,
    ShareReplicas shares)
{
    private const int MaxTopics = 20_000;

    /// <summary>Bounds a report of lags, whose group ids can be long.</summary>
    private const int MaxLagCharacters = 2 << 20;
    private const int CharactersPerLag = 64;

    /// <summary>The largest topics that have a replica here.</summary>
    public TopicUsage[] Usage()
    {
        Func<string, TopicRate?> rateOf = rates.Read();
        return
        [
            .. from size in partitions.All()
                   .AggregateBy(each => each.Id.Topic, 0L, (sum, each) => sum + each.SizeInBytes)
                   .OrderByDescending(each => each.Value).Take(MaxTopics)
               let topic = cluster.Image.FindTopic(size.Key)
               where topic is not null
               select new TopicUsage(size.Key.Value, size.Value, rateOf(topic.Name)),
        ];
    }

    /// <summary>
    /// The lag of the consumer groups that this broker coordinates, and the backlog of share groups in the partitions
    /// that it leads. Beyond the limit, the groups with the least lag are left out.
    /// </summary>
    public async Task<GroupLag[]> LagsAsync()
    {
        // Lags are sampled regularly, which keeps the interval of the rates short.
        rates.Read();
        IEnumerable<GroupLag> committed = (await consumers.MeasureAsync())
            .Select(each => new GroupLag(each.Key.Group, each.Key.Topic, IsShare: false, each.Value));
        List<GroupLag> report = [];
        long characters = 0;
        foreach (IGrouping<string, GroupLag> group in committed.Concat(Backlogs())
            .GroupBy(each => each.Group).OrderByDescending(group => group.Sum(each => each.Lag)))
        {
            characters += group.Sum(each => (long)CharactersPerLag + each.Group.Length + each.Topic.Length);
            if (characters > MaxLagCharacters)
                break;
            report.AddRange(group);
        }

        return [.. report];
    }

    // The coordinator lists a share group's topics even before any of their partitions has state.
    private IEnumerable<GroupLag> Backlogs() => groups.All()
        .SelectMany(coordinator => coordinator.Look(views => views.SharedTopics()).Found ?? [])
        .Select(each => (Key: each, Backlog: 0L))
        .Concat(shares.Led().Select(share => (Key: (share.Group, share.Topic), share.Describe().Backlog)))
        .AggregateBy(each => each.Key, 0L, (sum, each) => sum + Math.Max(0, each.Backlog))
        .Select(each => new GroupLag(each.Key.Group, each.Key.Topic, IsShare: true, each.Value));
}

/// <param name="Rate">Null if the broker does not count this topic's traffic separately.</param>
internal sealed record TopicUsage(Guid Topic, long Bytes, TopicRate? Rate);

/// <param name="Lag">Null if a partition's end offset is unknown.</param>
internal sealed record GroupLag(string Group, string Topic, bool IsShare, long? Lag);
