using Broker.Metadata;
using Broker.MetadataQuorum;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Node;

/// <summary>Carries the metadata quorum's streams, calls and status over the peer mesh.</summary>
internal sealed class MeshMetadataChannel(PeerMesh mesh, PeerRoutes book) : IMetadataPeerChannel
{
    /// <summary>The quorum encodes its own messages.</summary>
    public static readonly PeerCall<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> Call = new(
        PeerMethods.MetadataQuorum, Replication.PeerCodec.Bytes, Replication.PeerCodec.Bytes);

    private volatile IMetadataLog? _log;

    /// <summary>The quorum's <see cref="IMetadataLog.Obstacle"/>, also while it is still being opened.</summary>
    public string? Obstacle => _log?.Obstacle;

    public async ValueTask<Stream> OpenAsync(BrokerId voter, CancellationToken cancellation)
    {
        HostAndPort address = book.Require(voter)
            ?? throw new IOException($"The peer address of broker {voter} is unknown.");
        try
        {
            return (await mesh.OpenStreamAsync(voter, address, cancellation)).Stream;
        }
        catch (PeerConnectionException refused)
        {
            throw new IOException(refused.Message, refused);
        }
    }

    public async ValueTask<ReadOnlyMemory<byte>?> CallAsync(
        BrokerId peer, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation)
    {
        book.Require(peer);
        PeerResult<ReadOnlyMemory<byte>> reply = await mesh.SendAsync(peer, Call, request, timeout, cancellation);
        return reply.IsOk ? reply.Value : null;
    }

    public void Serve(IMetadataPeerService service)
    {
        _log = service as IMetadataLog;
        mesh.Serve(Call, service.AnswerAsync);
        mesh.AcceptStreams((peer, stream) => service.Accept(peer.Broker, stream));
        mesh.CarryStatus(service.WriteHeartbeat, service.HeartbeatReceived);
    }
}
