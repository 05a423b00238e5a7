using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Membership;

/// <summary>A member as the leader of a classic group sees it, and the messages that the two exchange.</summary>
internal sealed record ClassicMember(
    string Id, string? InstanceId, HashSet<string> Topics, TopicPartition[] Owned, int Generation)
{
    // Later versions only append fields.
    private const short Version = 3;

    public static ClassicMember Read(JoinGroupResponse.JoinGroupResponseMember member)
    {
        ProtocolReader reader = new(member.Metadata);
        short version = Math.Min(reader.ReadInt16(), Version);
        ConsumerProtocolSubscription read = new();
        read.Read(ref reader, version);
        IEnumerable<TopicPartition> owned = read.OwnedPartitions
            .SelectMany(topic => topic.Partitions, (topic, index) => new TopicPartition(topic.Topic, index));
        return new(member.MemberId, member.GroupInstanceId, [.. read.Topics], [.. owned], read.GenerationId);
    }

    public static byte[] WriteSubscription(string[] topics, TopicPartition[] owned, int generation, string? rack)
    {
        ConsumerProtocolSubscription subscription = new() { GenerationId = generation, RackId = rack };
        subscription.Topics.AddRange(topics);
        foreach (var byTopic in owned.GroupBy(each => each.Topic, each => each.Partition))
        {
            var topic = subscription.OwnedPartitions.Add();
            topic.Topic = byTopic.Key;
            topic.Partitions.AddRange(byTopic);
        }

        return Write(subscription);
    }

    public static byte[] WriteAssignment(IEnumerable<TopicPartition> partitions)
    {
        ConsumerProtocolAssignment assignment = new();
        foreach (var byTopic in partitions.GroupBy(each => each.Topic, each => each.Partition))
        {
            var topic = assignment.AssignedPartitions.Add();
            topic.Topic = byTopic.Key;
            topic.Partitions.AddRange(byTopic);
        }

        return Write(assignment);
    }

    private static byte[] Write(IMessagePart message)
    {
        using ProtocolWriter writer = new();
        writer.WriteInt16(Version);
        message.Write(writer, Version);
        return writer.ToArray();
    }
}
