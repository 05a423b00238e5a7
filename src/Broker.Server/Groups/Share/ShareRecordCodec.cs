using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Consumer;
using static Broker.Server.Groups.Log.GroupRecordCodec;

namespace Broker.Server.Groups.Share;

/// <summary>The stored form of share group records. It is not Kafka's, so its types are ones Kafka skips.</summary>
internal static class ShareRecordCodec
{
    public const short GroupType = 10_000;
    public const short MemberType = 10_001;
    public const short AssignmentType = 10_002;

    public static (byte[] Key, byte[]? Value) Encode(ShareRecord record)
    {
        return record switch
        {
            ShareRecord.OfGroup group => (Key(GroupType, ""), group.Epoch > 0 ? Value(group) : null),
            ShareRecord.OfMember member => (Key(MemberType, member.Id), member.Value is { } set ? Value(set) : null),
            ShareRecord.OfAssignment assignment =>
                (Key(AssignmentType, assignment.Id), assignment.Value is { } set ? Value(set) : null),
            _ => throw new InvalidOperationException($"{record} cannot be serialized."),
        };

        byte[] Key(short type, string id) => Bytes(0, new ShareGroupKey { Group = record.Group, Member = id }, type);
    }

    /// <param name="reader">Positioned in the key, after its type.</param>
    public static ShareRecord Decode(short type, ref ProtocolReader reader, ReadOnlyMemory<byte>? value)
    {
        var key = new ShareGroupKey();
        key.Read(ref reader, 0);
        if (type == MemberType)
            return new ShareRecord.OfMember(key.Group, key.Member, MemberOf(Read<ShareMemberValue>(value)));
        if (type == AssignmentType)
            return new ShareRecord.OfAssignment(key.Group, key.Member, AssignmentOf(Read<ShareAssignmentValue>(value)));

        ShareGroupValue group = Read<ShareGroupValue>(value) ?? new();
        return new ShareRecord.OfGroup(key.Group, group.Epoch, ShareGroup.NoTopics.Union(group.Topics))
        {
            InitialTopics = ConsumerGroup.NoTopics.AddRange(group.InitialTopics.Select(
                topic => KeyValuePair.Create(topic.Name, new TopicShape(topic.TopicId, topic.Partitions)))),
        };
    }

    private static ShareMember? MemberOf(ShareMemberValue? value) => value is null
        ? null
        : new(value.ClientId, value.ClientHost, value.RackId, ShareGroup.NoTopics.Union(value.Topics));

    private static ShareAssignment? AssignmentOf(ShareAssignmentValue? value) => value is null ? null : new(
        value.Epoch, value.PreviousEpoch, PartitionSet.Of(value.Topics.Select(one => (one.TopicId, one.Partitions))));

    private static byte[] Value(ShareRecord.OfGroup group)
    {
        var value = new ShareGroupValue { Epoch = group.Epoch };
        value.Topics.AddRange(group.Topics);
        foreach ((string name, TopicShape shape) in group.InitialTopics)
            value.InitialTopics.Add(new() { Name = name, TopicId = shape.Id, Partitions = shape.Partitions });
        return Bytes(0, value);
    }

    private static byte[] Value(ShareMember member)
    {
        var value = new ShareMemberValue();
        (value.ClientId, value.ClientHost, value.RackId, _) = member;
        value.Topics.AddRange(member.Topics);
        return Bytes(0, value);
    }

    private static byte[] Value(ShareAssignment assignment)
    {
        var value = new ShareAssignmentValue { Epoch = assignment.Epoch, PreviousEpoch = assignment.PreviousEpoch };
        foreach (IGrouping<TopicId, int> topic in assignment.Partitions.ByTopic())
        {
            ShareAssignmentValue.AssignedPartitions entry = value.Topics.Add();
            entry.TopicId = topic.Key;
            entry.Partitions.AddRange(topic);
        }

        return Bytes(0, value);
    }
}
