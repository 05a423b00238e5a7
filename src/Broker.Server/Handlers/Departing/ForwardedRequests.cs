using Broker.Model;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Handlers.Departing;

/// <summary>Handles the client requests that other brokers forward, as if the clients had sent them here.</summary>
internal sealed class ForwardedRequests(IRequestDispatcher dispatcher, ILogger logger)
{
    private const int LengthPrefix = 4;
    private static readonly SessionLimits OneRequest = new(1, int.MaxValue);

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
