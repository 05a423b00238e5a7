using System.Collections.Concurrent;
using Broker.Chaos.Network;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Forwards one connection of the program frame by frame, and lets faults act on each message.</summary>
internal sealed class ProgramConnection(ProxiedConnection connection, int instance, ProgramTraffic traffic)
{
    private readonly ConcurrentDictionary<int, Exchange> _inFlight = new();

    /// <param name="first">The frame that has already been read from the client.</param>
    public Task ForwardAsync(byte[] first, CancellationToken token) =>
        ProxiedConnection.UntilEitherEndsAsync(ForwardRequestsAsync(first, token), ForwardResponsesAsync(token));

    /// <summary>A request without effect, whose response keeps a rejection's place among the other responses.</summary>
    private static byte[] PlaceholderFor(RequestHeader rejected) => Frames.Of(
        RequestHeader.For(ApiKey.ApiVersions, 0, rejected.CorrelationId, rejected.ClientId), new ApiVersionsRequest());

    private async Task ForwardRequestsAsync(byte[] frame, CancellationToken token)
    {
        for (; ; frame = await Frames.ReadAsync(connection.Client, token))
        {
            traffic.NoteRequest();
            if (Frames.ParseRequest(frame) is (var header, { } body))
            {
                Exchange exchange = new(instance, header, body);
                await traffic.PassAsync(exchange, token);

                // A broker also closes the connection when it rejects a write with acks=0.
                if (exchange is { IsDropped: true } or { Rejection: not null, ExpectsResponse: false })
                    return;
                if (exchange.ExpectsResponse)
                    _inFlight[header.CorrelationId] = exchange;
                frame = exchange.Rejection is null ? frame : PlaceholderFor(header);
            }

            await connection.Server.WriteAsync(frame, token);
        }
    }

    private async Task ForwardResponsesAsync(CancellationToken token)
    {
        while (true)
        {
            byte[] frame = await Frames.ReadAsync(connection.Server, token);
            if (Frames.CorrelationIdOf(frame) is { } id && _inFlight.TryRemove(id, out Exchange? exchange))
            {
                frame = exchange.Rejection is { } rejection ? Frames.Of(exchange.Header, rejection) : frame;
                exchange.Response = Frames.ParseResponse(frame, exchange.Header);
                await traffic.PassAsync(exchange, token);
                if (exchange.IsDropped)
                    return;
            }

            if (connection.LosesResponse())
                return;
            await connection.Client.WriteAsync(frame, token);
        }
    }
}
