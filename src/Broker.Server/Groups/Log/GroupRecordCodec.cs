using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Share;

namespace Broker.Server.Groups.Log;

/// <summary>
/// Kafka's encoding of group records. Key and value each start with a version, and the key's version also identifies
/// the record type. Unknown types come from a newer coordinator: they stay in the log and are ignored.
/// </summary>
internal static class GroupRecordCodec
{
    private const short OffsetKey = 1;
    private const short OffsetValue = 3;
    private const short OffsetValueWithTopicId = 4;
    private const short MetadataKey = 2;
    private const short MetadataValue = 3;

    /// <summary>A null value is a tombstone.</summary>
    public static (byte[] Key, byte[]? Value) Encode(GroupRecord record) => record switch
    {
        OffsetRecord { Group: var group, Partition: var partition } offset => (
            Bytes(OffsetKey, new OffsetCommitKey
            {
                Group = group,
                Topic = partition.Topic,
                Partition = partition.Partition,
            }),
            offset.Offset is { } value ? Encode(value) : null),
        GroupMetadataRecord metadata => (
            Bytes(MetadataKey, new GroupMetadataKey { Group = metadata.Group }),
            metadata.Stored is { } stored ? Bytes(MetadataValue, StoredGroupCodec.ValueOf(stored)) : null),
        TopologyRecord topology => StreamsRecordCodec.Encode(topology),
        StreamsStateRecord state => StreamsRecordCodec.Encode(state),
        ConsumerGroupRecord consumer => Encode(consumer),
        ShareRecord share => ShareRecordCodec.Encode(share),
        _ => throw new InvalidOperationException($"{record} cannot be serialized."),
    };

    /// <summary>Returns null for an unknown record type.</summary>
    /// <exception cref="ProtocolException">The record is malformed, or its value has an unknown version.</exception>
    public static GroupRecord? Decode(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        var reader = new ProtocolReader(key);
        short version = reader.ReadInt16();
        switch (version)
        {
            case 0 or OffsetKey:
                var offset = new OffsetCommitKey();
                offset.Read(ref reader, version);
                return new OffsetRecord(
                    offset.Group,
                    new TopicPartition(offset.Topic, offset.Partition),
                    value is { } committed ? DecodeOffset(committed) : null);
            case MetadataKey:
                var group = new GroupMetadataKey();
                group.Read(ref reader, version);
                return new GroupMetadataRecord(
                    group.Group, value is { } metadata ? StoredGroupCodec.Read(group.Group, metadata) : null);
            case ShareRecordCodec.GroupType or ShareRecordCodec.MemberType or ShareRecordCodec.AssignmentType:
                return ShareRecordCodec.Decode(version, ref reader, value);
            case StreamsRecordCodec.TopologyType or StreamsRecordCodec.StateType:
                return StreamsRecordCodec.Decode(version, ref reader, value);
            default:
                return ConsumerRecordCodec.Decode(version, ref reader, value);
        }
    }

    private static (byte[] Key, byte[]? Value) Encode(ConsumerGroupRecord record)
    {
        (short version, IMessagePart key, IMessagePart? value) = ConsumerRecordCodec.Encode(record);
        return (Bytes(version, key), value is null ? null : Bytes(0, value));
    }

    private static byte[] Encode(CommittedOffset offset)
    {
        // Only version 1 has an expiry timestamp, and it has no leader epoch.
        bool endsByItself = offset.ExpireTimestamp >= 0;
        short version = offset.TopicId.IsEmpty ? OffsetValue : OffsetValueWithTopicId;
        return Bytes(endsByItself ? (short)1 : version, new OffsetCommitValue
        {
            Offset = offset.Offset,
            LeaderEpoch = offset.LeaderEpoch,
            Metadata = offset.Metadata,
            CommitTimestamp = offset.CommitTimestamp,
            ExpireTimestamp = offset.ExpireTimestamp,
            TopicId = offset.TopicId,
        });
    }

    private static CommittedOffset DecodeOffset(ReadOnlyMemory<byte> value)
    {
        OffsetCommitValue offset = Read<OffsetCommitValue>(value)!;
        return new CommittedOffset(
            offset.Offset, offset.LeaderEpoch, offset.Metadata, offset.CommitTimestamp, offset.ExpireTimestamp)
        {
            TopicId = offset.TopicId,
        };
    }

    public static TValue? Read<TValue>(ReadOnlyMemory<byte>? bytes)
        where TValue : class, IMessagePart, new()
    {
        if (bytes is not { } there)
            return null;

        var reader = new ProtocolReader(there);
        var value = new TValue();
        value.Read(ref reader, reader.ReadInt16());
        return value;
    }

    /// <param name="type">Precedes a key in place of its version.</param>
    public static byte[] Bytes(short version, IMessagePart message, short? type = null)
    {
        using var writer = new ProtocolWriter();
        writer.WriteInt16(type ?? version);
        message.Write(writer, version);
        return writer.ToArray();
    }
}
