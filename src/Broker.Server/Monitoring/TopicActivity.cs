using System.Text.Json.Serialization;
using Broker.Protocol.Admin.Lag;
using Broker.Server.Controller;
using Broker.Server.Groups;
using Broker.Server.Monitoring.Lag;
using Broker.Server.Partitions;

namespace Broker.Server.Monitoring;

/// <summary>This broker's part of each topic's size, traffic and lag. It wakes no Raft group. Thread-safe.</summary>
internal sealed class TopicActivity(
    IClusterView cluster,
    HostedPartitions partitions,
    TopicRates rates,
    LagMonitor lags,
    GroupCoordinators groups)
{
    private const int MaxTopics = 20_000;

    /// <summary>Bounds a report of lags, whose group ids can be long.</summary>
    private const int MaxLagCharacters = 4 << 20;
    private const int CharactersPerLag = 160;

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
        IEnumerable<GroupLag> measured =
            (await lags.MeasureAsync(CancellationToken.None)).Select(each => each.ToReport());
        List<GroupLag> report = [];
        long characters = 0;
        foreach (IGrouping<string, GroupLag> group in measured.Concat(SharedTopics())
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
    private IEnumerable<GroupLag> SharedTopics() => groups.All()
        .SelectMany(coordinator => coordinator.Look(views => views.SharedTopics()).Found ?? [])
        .Select(each => new GroupLag(each.Group, each.Topic, IsShare: true, 0) { Status = LagStatus.None });
}

/// <param name="Rate">Null if the broker does not count this topic's traffic separately.</param>
internal sealed record TopicUsage(Guid Topic, long Bytes, TopicRate? Rate);

/// <param name="Lag">Null if a partition's end offset is unknown.</param>
internal sealed record GroupLag(string Group, string Topic, bool IsShare, long? Lag)
{
    /// <summary>Null if the lag is unknown, and from release 1.4.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LagStatus? Status { get; init; }

    public GroupLag Plus(GroupLag other) =>
        this with { Lag = Lag + other.Lag, Status = LagStatus.Combine(Status, other.Status) };
}
