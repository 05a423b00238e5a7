using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Share;

/// <summary>
/// Calls <see cref="GroupCoordinator.RegisterShareAsync"/> on any broker. The request is "topic/group" in UTF-8, and
/// the response an error code, the initial topic id and the partition count. The caller authorizes.
/// </summary>
internal sealed class ShareRegistrar(IClusterView cluster, GroupCoordinators groups)
{
    public static readonly PeerCall<(string Topic, string Group), ShareRegistration> Call = new(
        PeerMethods.RegisterShareGroup,
        new(request => PeerCodec.Text.Encode($"{request.Topic}/{request.Group}"), DecodeRequest),
        new(EncodeResponse, DecodeResponse));

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private PeerMesh? _mesh;

    /// <summary>Connects the registrar to the other brokers, once during startup.</summary>
    public void Serve(PeerMesh mesh)
    {
        _mesh = mesh;
        mesh.Serve(Call, (_, request, _) => new(RegisterLocallyAsync(request.Group, request.Topic)));
    }

    public async Task<ShareRegistration> RegisterAsync(
        BrokerId broker, string group, string topic, CancellationToken token)
    {
        if (broker == cluster.Self || _mesh is null)
            return await RegisterLocallyAsync(group, topic);

        return (await _mesh.SendAsync(broker, Call, (topic, group), Timeout, token)).Value
            ?? new(ErrorCode.CoordinatorNotAvailable);
    }

    private static (string Topic, string Group) DecodeRequest(ReadOnlyMemory<byte> body) =>
        PeerCodec.Text.Decode(body).Split('/', 2) is [var topic, var group]
            ? (topic, group)
            : throw new InvalidDataException("The request is not topic/group.");

    private static ReadOnlyMemory<byte> EncodeResponse(ShareRegistration result)
    {
        using var writer = new ProtocolWriter();
        writer.WriteInt16((short)result.Error);
        if (result.Initial is { } initial)
        {
            writer.WriteUuid(initial.Id.Value);
            writer.WriteInt32(initial.Partitions);
        }

        return writer.ToArray();
    }

    private static ShareRegistration DecodeResponse(ReadOnlyMemory<byte> body)
    {
        var reader = new ProtocolReader(body);
        return new((ErrorCode)reader.ReadInt16())
        {
            Initial = body.Length > sizeof(short) ? new(new(reader.ReadUuid()), reader.ReadInt32()) : null,
        };
    }

    private async Task<ShareRegistration> RegisterLocallyAsync(string group, string topic)
    {
        // The group stores the partition count, and the topic may have just been created through another broker.
        if (cluster.Image.FindTopic(topic) is null && !await cluster.BarrierAsync(Timeout, CancellationToken.None))
            return new(ErrorCode.CoordinatorNotAvailable);

        ErrorCode error = groups.Find(group, out GroupCoordinator? coordinator);
        if (coordinator is null)
            return new(error);
        ShareResult result = await coordinator.RegisterShareAsync(group, topic);
        return new(result.Error) { Initial = result.Group.InitialTopics.GetValueOrDefault(topic) };
    }
}

internal sealed record ShareRegistration(ErrorCode Error, string? Message = null)
{
    /// <summary>The topic as the group first used it. Empty if that was before the upgrade to level 9.</summary>
    public TopicShape? Initial { get; init; }

    /// <summary>Whether the group used the topic's name before this partition existed, or may have.</summary>
    public bool Precedes(PartitionId partition) =>
        Initial is { } initial && (initial.Id != partition.Topic || partition.Index >= initial.Partitions);
}
