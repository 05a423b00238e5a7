using Broker.Model;
using Broker.Replication;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Handlers.Departing;

/// <summary>Handles the client requests that other brokers forward, as if the clients had sent them here.</summary>
internal sealed class ForwardedRequests(IRequestDispatcher dispatcher, ILogger logger)
{
    private const int LengthPrefix = 4;

    /// <summary>A Kafka request and its response, without length prefixes. Batches must keep their order.</summary>
    public static readonly PeerCall<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> Call = new(
        PeerMethods.ForwardRequest, PeerCodec.Bytes, PeerCodec.Bytes)
    {
        Path = PeerCallPath.Direct,
    };

    private static readonly SessionLimits OneRequest = new(1, int.MaxValue);

    public void Serve(PeerMesh mesh) => mesh.Serve(Call, (caller, body, _) => AnswerAsync(caller, body));

    /// <returns>The response without its length prefix; empty if the request is not served.</returns>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(BrokerId caller, ReadOnlyMemory<byte> body)
    {
        if (ForwardingEnvelope.Unwrap(caller, ref body) is not { } client)
            return default;

        RequestFrame request = RequestFrame.Of(body.Span);
        if (dispatcher.Objection(request.ApiKey, request.Version) is not null)
        {
            request.Release();
            return default;
        }

        using var session = new ClientSession(dispatcher, client, OneRequest, logger);
        if (await dispatcher.HandleAsync(session, request) is not { } response)
            return default;

        ReadOnlyMemory<byte> bytes = response.Writer.ToArray().AsMemory(LengthPrefix);
        response.Release();
        return bytes;
    }
}
