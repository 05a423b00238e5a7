using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups.Streams;
using static Broker.Server.Groups.Log.GroupRecordCodec;

namespace Broker.Server.Groups.Consumer.Log;

/// <summary>The stored form of what only streams groups have. Its record types are ones that Kafka skips.</summary>
internal static class StreamsRecordCodec
{
    public const short TopologyType = 10_003;
    public const short StateType = 10_004;

    public static (byte[] Key, byte[]? Value) Encode(TopologyRecord record) =>
        (KeyOf(TopologyType, record.Group), record.Topology is { } set ? Bytes(0, TopologyCodec.MessageOf(set)) : null);

    public static (byte[] Key, byte[]? Value) Encode(StreamsStateRecord record)
    {
        var value = new StreamsGroupStateValue();
        (value.StandbyReplicas, value.EndpointEpoch, value.ShutdownRequester) = record.State;
        return (KeyOf(StateType, record.Group), record.State == default ? null : Bytes(0, value));
    }

    /// <param name="key">Positioned after its type.</param>
    public static ConsumerGroupRecord Decode(short type, ref ProtocolReader key, ReadOnlyMemory<byte>? value)
    {
        string group = key.ReadString(flexible: false);
        if (type == TopologyType)
        {
            var topology = Read<StreamsGroupHeartbeatRequest.GroupTopology>(value);
            return new TopologyRecord(group, topology is null ? null : TopologyCodec.Read(topology));
        }

        return new StreamsStateRecord(group, Read<StreamsGroupStateValue>(value) is { } state
            ? new StreamsState(state.StandbyReplicas, state.EndpointEpoch, state.ShutdownRequester)
            : default);
    }

    public static ConsumerGroupMemberMetadataValue.StreamsMember? MemberOf(StreamsProcess? process)
    {
        if (process is null)
            return null;
        var value = new ConsumerGroupMemberMetadataValue.StreamsMember
        {
            ProcessId = process.Id,
            TopologyEpoch = process.TopologyEpoch,
            Host = process.Endpoint?.Host,
            Port = process.Endpoint?.Port ?? 0,
        };
        foreach ((string key, string text) in process.Tags)
            value.ClientTags.Add(new() { Key = key, Value = text });
        return value;
    }

    public static StreamsProcess? ProcessOf(ConsumerGroupMemberMetadataValue.StreamsMember? value) => value is null
        ? null
        : new(
            value.ProcessId,
            value.TopologyEpoch,
            value.Host is null ? null : new(value.Host, value.Port),
            [.. value.ClientTags.Select(tag => (tag.Key, tag.Value))]);

    private static byte[] KeyOf(short type, string group)
    {
        using var writer = new ProtocolWriter();
        writer.WriteInt16(type);
        writer.WriteString(group, flexible: false);
        return writer.ToArray();
    }
}
