using Broker.Metadata;
using Broker.Model;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Share;
using Broker.Server.Groups.State;
using Broker.Server.Groups.Streams;

namespace Broker.Server.Groups;

/// <summary>Read-only views of one coordinator's groups for admin requests. Use under its lock.</summary>
internal readonly struct GroupViews(GroupTable table, LiveGroups live)
{
    private const string Classic = "classic";
    private const string Consumer = "consumer";

    /// <summary>Describes a classic group. An unknown group is reported as Dead.</summary>
    public (GroupState State, GroupMetadata? Metadata) Describe(string group)
    {
        if (live.Find(group) is { } found)
            return (found.Group.State, found.Group.Describe());
        return table.Ids.Contains(group) && table.ShareOf(group) is null
            ? (GroupState.Empty, table.MetadataOf(group)?.Metadata)
            : (GroupState.Dead, null);
    }

    /// <summary>Returns a consumer protocol group, or null if the id does not name one.</summary>
    public ConsumerGroup? DescribeConsumer(string group) => live.Find(group) is null ? table.ConsumerOf(group) : null;

    /// <summary>Lists all groups, sorted by id.</summary>
    public IReadOnlyList<ListedGroup> List() =>
        [.. table.Ids.Union(live.Ids).Order(StringComparer.Ordinal).Select(ListedOf)];

    /// <summary>Like <see cref="List"/>, without reading the groups of other types.</summary>
    public IReadOnlyList<ListedGroup> ListShares() => [.. table.ShareGroups.Select(each => each.Id).Select(ListedOf)];

    /// <summary>A copy of every committed offset.</summary>
    public List<(string Group, TopicPartition Partition, long Offset)> Commits() =>
        [.. table.Ids.SelectMany(table.OffsetsOf, (group, commit) => (group, commit.Key, commit.Value.Offset))];

    /// <summary>The stored groups of all types.</summary>
    public List<string> Ids() => [.. table.Ids];

    /// <summary>A copy of the groups that are not share groups.</summary>
    public List<GroupReads> Reads()
    {
        List<GroupReads> all = [];
        foreach (string id in table.Ids)
        {
            if (table.ShareOf(id) is null)
            {
                all.Add(new(
                    id, [.. table.OffsetsOf(id).Select(each => (each.Key, each.Value.Offset))],
                    table.MetadataOf(id)?.Metadata, table.ConsumerOf(id)));
            }
        }

        return all;
    }

    public List<ShareGroup> ShareGroups() => [.. table.ShareGroups];

    /// <summary>Every topic that a share group reads.</summary>
    public List<(string Group, string Topic)> SharedTopics() =>
        [.. table.ShareGroups.SelectMany(each => each.Topics, (each, topic) => (each.Id, topic))];

    /// <summary>
    /// The internal topics of Streams applications: all that streams groups declare, and those of the candidates that
    /// are named after a group, as they are on the classic protocol.
    /// </summary>
    public List<(string Group, string Topic)> StreamsTopics(IEnumerable<string> candidates)
    {
        List<(string Group, string Topic)> found = [];
        foreach (string id in table.Ids)
        {
            foreach (Subtopology part in table.ConsumerOf(id)?.Topology?.Subtopologies ?? [])
                found.AddRange(part.Changelogs.Concat(part.RepartitionSources).Select(topic => (id, topic.Name)));
        }

        foreach (string topic in candidates.Where(GeneratedTopics.IsOfStreams))
        {
            for (int end = topic.IndexOf('-'); end >= 0; end = topic.IndexOf('-', end + 1))
            {
                if (Describe(topic[..end]).State != GroupState.Dead)
                    found.Add((topic[..end], topic));
            }
        }

        return found;
    }

    private ListedGroup ListedOf(string id)
    {
        if (table.ShareOf(id) is { } share)
            return new ListedGroup(id, ShareGroup.Type, share.State, ShareGroup.Type);
        if (DescribeConsumer(id) is { Topology: not null } streams)
            return new ListedGroup(id, StreamsState.Type, streams.State.ToString(), StreamsState.Type);
        if (DescribeConsumer(id) is { } consumer)
            return new ListedGroup(id, Subscriptions.ProtocolType, consumer.State.ToString(), Consumer);
        return live.Find(id) is { } found
            ? new ListedGroup(id, found.Group.ProtocolType ?? "", found.Group.State.ToString(), Classic)
            : new ListedGroup(
                id, table.MetadataOf(id)?.Metadata.ProtocolType ?? "", nameof(GroupState.Empty), Classic);
    }
}
