using System.Collections.Immutable;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups;

/// <summary>
/// Reads and writes the subscriptions and assignments of classic consumer groups. All other code treats them as opaque.
/// </summary>
internal static class Subscriptions
{
    public const string ProtocolType = "consumer";

    /// <summary>The topics that the members subscribe to; null if any subscription cannot be parsed.</summary>
    public static SortedSet<string>? Of(GroupMetadata group)
    {
        var topics = new SortedSet<string>(StringComparer.Ordinal);
        try
        {
            foreach (MemberMetadata member in group.Members)
            {
                // Only the version, the topic count and the topic names are needed.
                var reader = new ProtocolReader(member.Subscription);
                reader.ReadInt16();
                for (int left = reader.ReadInt32(); left > 0; left--)
                    topics.Add(reader.ReadString(flexible: false));
            }
        }
        catch (ProtocolException)
        {
            return null;
        }

        return topics;
    }

    /// <summary>Adds the assigned topics: a static member that changes its subscription keeps its assignment.</summary>
    public static SortedSet<string>? InUse(GroupMetadata group)
    {
        SortedSet<string>? topics = Of(group);
        topics?.UnionWith(group.Members.SelectMany(each => PartitionsOf(each.Assignment)).Select(each => each.Topic));
        return topics;
    }

    /// <summary>Parses a subscription. Returns null if it is malformed.</summary>
    public static ConsumerProtocolSubscription? Read(ReadOnlyMemory<byte> subscription) =>
        Read(subscription, ConsumerProtocolSubscription.MaxVersion, new ConsumerProtocolSubscription());

    /// <summary>Parses an assignment, omitting topics that do not exist. Returns null if it is malformed.</summary>
    public static PartitionSet? Read(ReadOnlyMemory<byte> assignment, KnownTopics topics)
    {
        if (assignment.IsEmpty)
            return PartitionSet.Empty;
        return Read(assignment, ConsumerProtocolAssignment.MaxVersion, new ConsumerProtocolAssignment()) is { } given
            ? PartitionSet.Of(
                from topic in given.AssignedPartitions
                where topics.Shapes.ContainsKey(topic.Topic)
                select (topics.Shapes[topic.Topic].Id, topic.Partitions))
            : null;
    }

    /// <summary>The partitions of an assignment, in order. Empty if it is malformed.</summary>
    public static TopicPartition[] PartitionsOf(ReadOnlyMemory<byte> assignment) =>
        !assignment.IsEmpty
        && Read(assignment, ConsumerProtocolAssignment.MaxVersion, new ConsumerProtocolAssignment()) is { } given
            ? [
                .. from topic in given.AssignedPartitions.OrderBy(each => each.Topic, StringComparer.Ordinal)
                from partition in topic.Partitions.Order()
                select new TopicPartition(topic.Topic, partition),
            ]
            : [];

    /// <summary>Encodes an assignment as the leader of a classic group would.</summary>
    public static byte[] Write(PartitionSet assigned, ImmutableSortedDictionary<string, TopicShape> topics)
    {
        var assignment = new ConsumerProtocolAssignment();
        foreach (IGrouping<TopicId, int> partitions in assigned.ByTopic())
        {
            if (topics.FirstOrDefault(topic => topic.Value.Id == partitions.Key).Key is not { } name)
                continue;
            ConsumerProtocolAssignment.TopicPartition entry = assignment.AssignedPartitions.Add();
            entry.Topic = name;
            entry.Partitions.AddRange(partitions);
        }

        using var writer = new ProtocolWriter();
        writer.WriteInt16(0);
        assignment.Write(writer, 0);
        return writer.ToArray();
    }

    // Later versions only append fields, so they are read as the newest known version.
    private static TMessage? Read<TMessage>(ReadOnlyMemory<byte> bytes, short newest, TMessage message)
        where TMessage : class, IMessagePart
    {
        try
        {
            var reader = new ProtocolReader(bytes);
            short version = reader.ReadInt16();
            if (version < 0)
                return null;
            message.Read(ref reader, Math.Min(version, newest));
            return message;
        }
        catch (ProtocolException)
        {
            return null;
        }
    }
}
