using Broker.Model;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Share;
using Broker.Server.Groups.State;

namespace Broker.Server.Groups;

/// <summary>The groups of one coordinator as an operator is told of them. Under the coordinator's lock.</summary>
internal readonly struct GroupViews(GroupTable table, LiveGroups live)
{
    private const string Classic = "classic";
    private const string Consumer = "consumer";

    /// <summary>A classic group. One of which nothing is known is dead.</summary>
    public (GroupState State, GroupMetadata? Metadata) Describe(string group)
    {
        if (live.Find(group) is { } found)
            return (found.Group.State, found.Group.Describe());
        return table.Ids.Contains(group) && table.ShareOf(group) is null
            ? (GroupState.Empty, table.MetadataOf(group)?.Metadata)
            : (GroupState.Dead, null);
    }

    /// <summary>One of the newer protocol; null if it is none.</summary>
    public ConsumerGroup? DescribeConsumer(string group) => live.Find(group) is null ? table.ConsumerOf(group) : null;

    /// <summary>All of them, in the order of their ids.</summary>
    public IReadOnlyList<ListedGroup> List() =>
        [.. table.Ids.Union(live.Ids).Order(StringComparer.Ordinal).Select(ListedOf)];

    /// <summary>A copy of every committed offset.</summary>
    public List<(string Group, TopicPartition Partition, long Offset)> Commits() =>
        [.. table.Ids.SelectMany(table.OffsetsOf, (group, commit) => (group, commit.Key, commit.Value.Offset))];

    /// <summary>Every topic that a share group reads.</summary>
    public List<(string Group, string Topic)> SharedTopics() =>
        [.. table.Ids.Select(table.ShareOf).SelectMany(each => each?.Topics ?? [], (each, topic) => (each!.Id, topic))];

    private ListedGroup ListedOf(string id)
    {
        if (table.ShareOf(id) is { } share)
            return new ListedGroup(id, ShareGroup.Type, share.State, ShareGroup.Type);
        if (DescribeConsumer(id) is { } consumer)
            return new ListedGroup(id, Subscriptions.ProtocolType, consumer.State.ToString(), Consumer);
        return live.Find(id) is { } found
            ? new ListedGroup(id, found.Group.ProtocolType ?? "", found.Group.State.ToString(), Classic)
            : new ListedGroup(
                id, table.MetadataOf(id)?.Metadata.ProtocolType ?? "", nameof(GroupState.Empty), Classic);
    }
}
