using Broker.Protocol;
using Broker.Protocol.Messages;
using static Broker.Server.Groups.Log.GroupRecordCodec;

namespace Broker.Server.Groups.Consumer.Log;

/// <summary>Kafka's encoding of consumer group records. The key's version identifies the record type.</summary>
internal static class ConsumerRecordCodec
{
    private const short Epoch = 3;
    private const short Topics = 4;
    private const short Subscription = 5;
    private const short TargetEpoch = 6;
    private const short Target = 7;
    private const short Current = 8;

    /// <summary>Returns the key's version, the key and the value, which is null for a tombstone.</summary>
    public static (short Version, IMessagePart Key, IMessagePart? Value) Encode(ConsumerGroupRecord record) =>
        record switch
        {
            EpochRecord epoch => (Epoch, KeyOf(record), epoch.Epoch == 0
                ? null
                : new ConsumerGroupMetadataValue { Epoch = epoch.Epoch, Since = epoch.Since }),
            TargetEpochRecord epoch => (TargetEpoch, KeyOf(record), epoch.Epoch == 0
                ? null
                : new ConsumerGroupTargetAssignmentMetadataValue { AssignmentEpoch = epoch.Epoch }),
            TopicsRecord topics => (Topics, KeyOf(record), topics.Topics.IsEmpty
                ? null
                : MemberCodec.ValueOf(topics.Topics)),
            SubscriptionRecord member => (Subscription, KeyOf(member), MemberCodec.ValueOf(member.Subscription)),
            TargetRecord member => (Target, KeyOf(member), MemberCodec.ValueOf(member.Target)),
            AssignmentRecord member => (Current, KeyOf(member), MemberCodec.ValueOf(member.Current)),
            _ => throw new InvalidOperationException($"{record} cannot be serialized."),
        };

    /// <summary>Returns null for an unknown record type.</summary>
    /// <exception cref="ProtocolException">The record is malformed, or its value has an unknown version.</exception>
    public static ConsumerGroupRecord? Decode(short version, ref ProtocolReader key, ReadOnlyMemory<byte>? value)
    {
        if (version is Subscription or Target or Current)
            return DecodeMember(version, ref key, value);
        if (version is not (Epoch or Topics or TargetEpoch))
            return null;

        var of = new ConsumerGroupKey();
        of.Read(ref key, version);
        return version switch
        {
            Epoch => EpochOf(of.Group, Read<ConsumerGroupMetadataValue>(value)),
            TargetEpoch => new TargetEpochRecord(
                of.Group, Read<ConsumerGroupTargetAssignmentMetadataValue>(value)?.AssignmentEpoch ?? 0),
            _ => new TopicsRecord(of.Group, MemberCodec.TopicsOf(Read<ConsumerGroupPartitionMetadataValue>(value))),
        };
    }

    private static MemberRecord DecodeMember(short version, ref ProtocolReader key, ReadOnlyMemory<byte>? value)
    {
        var of = new ConsumerGroupMemberKey();
        of.Read(ref key, version);
        return version switch
        {
            Subscription => new SubscriptionRecord(
                of.Group, of.Member, MemberCodec.SubscriptionOf(Read<ConsumerGroupMemberMetadataValue>(value))),
            Target => new TargetRecord(
                of.Group, of.Member, MemberCodec.TargetOf(Read<ConsumerGroupTargetAssignmentMemberValue>(value))),
            _ => new AssignmentRecord(
                of.Group, of.Member, MemberCodec.AssignmentOf(Read<ConsumerGroupCurrentMemberAssignmentValue>(value))),
        };
    }

    private static EpochRecord EpochOf(string group, ConsumerGroupMetadataValue? value) =>
        new(group, value?.Epoch ?? 0, value?.Since ?? -1);

    private static ConsumerGroupKey KeyOf(ConsumerGroupRecord record) => new() { Group = record.Group };

    private static ConsumerGroupMemberKey KeyOf(MemberRecord record) =>
        new() { Group = record.Group, Member = record.Member };
}
