using System.Collections.Concurrent;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Traces;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>A connection of the program in Kafka's protocol.</summary>
/// <param name="first">The frame that has already been read from the program.</param>
internal sealed class KafkaConnection(ProxiedConnection connection, int instance, ProgramTraffic traffic, byte[] first)
    : ProgramConnection(connection, instance, traffic)
{
    private readonly ConcurrentDictionary<int, KafkaExchange> _inFlight = new();
    private ClientLibrary? _library;

    protected override async Task ReadProgramAsync(CancellationToken token)
    {
        for (byte[] frame = first; ; frame = await Frames.ReadAsync(Connection.Client, token))
        {
            Traffic.NoteRequest();
            if (Frames.ParseRequest(frame) is (var header, { } body))
            {
                string? software = (body as ApiVersionsRequest)?.ClientSoftwareName;
                if (_library is null || software is { Length: > 0 })
                    _library = Traffic.Usage.Identify(header.ClientId, software);
                KafkaExchange exchange = new(Instance, header, body) { Library = _library.Value };
                await Traffic.PassAsync(exchange, token);

                // A broker also closes the connection when it rejects a write with acks=0.
                if (exchange is { Rejection: not null, ExpectsResponse: false })
                    return;

                // A broker may respond to ApiVersions in another version than that of the request.
                if (exchange.ExpectsResponse && body is not ApiVersionsRequest)
                    _inFlight[header.CorrelationId] = exchange;
                frame = exchange.Rejection is null ? frame : PlaceholderFor(header);
            }

            await Connection.Server.WriteAsync(frame, token);
        }
    }

    protected override async Task ReadBrokerAsync(CancellationToken token)
    {
        while (true)
        {
            byte[] frame = await Frames.ReadAsync(Connection.Server, token);
            KafkaExchange? exchange = null;
            if (Frames.CorrelationIdOf(frame) is { } id && _inFlight.TryRemove(id, out KafkaExchange? sent))
            {
                frame = sent.Rejection is { } rejection ? Frames.Of(sent.Header, rejection) : frame;
                exchange = new(Instance, sent.Header, sent.Request)
                {
                    Library = sent.Library,
                    Response = Frames.ParseResponse(frame, sent.Header),
                };
            }

            await SendToProgramAsync(exchange, frame, token);
        }
    }

    /// <summary>A request without effect, whose response keeps a rejection's place among the other responses.</summary>
    private static byte[] PlaceholderFor(RequestHeader rejected) => Frames.Of(
        RequestHeader.For(ApiKey.ApiVersions, 0, rejected.CorrelationId, rejected.ClientId), new ApiVersionsRequest());
}
