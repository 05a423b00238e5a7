using System.Buffers.Binary;
using Broker.Protocol;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Reads, parses and builds Kafka frames. Each array includes the frame's length prefix.</summary>
internal static class Frames
{
    private const int Prefix = sizeof(int);
    private const int MaxBytes = 256 << 20;

    /// <exception cref="IOException">The stream has ended, or does not contain a frame.</exception>
    public static async Task<byte[]> ReadAsync(Stream stream, CancellationToken token)
    {
        byte[] frame = new byte[Prefix];
        await stream.ReadExactlyAsync(frame, token);
        int length = BinaryPrimitives.ReadInt32BigEndian(frame);
        if (length is < 0 or > MaxBytes)
            throw new IOException($"invalid frame length {length}");
        Array.Resize(ref frame, Prefix + length);
        await stream.ReadExactlyAsync(frame.AsMemory(Prefix), token);
        return frame;
    }

    /// <summary>The body is null unless it is valid and <see cref="KafkaExchange.IsRelevant"/>.</summary>
    public static (RequestHeader Header, IRequest? Body) ParseRequest(byte[] frame)
    {
        try
        {
            ProtocolReader reader = new(frame.AsMemory(Prefix));
            RequestHeader header = RequestHeader.Read(ref reader);
            IRequest? body =
                header.CanRead && KafkaExchange.IsRelevant(header.ApiKey) ? header.Api!.NewRequest() : null;
            body?.Read(ref reader, header.ApiVersion);
            return (header, body);
        }
        catch (ProtocolException)
        {
            // A bare SASL token, or a malformed request, to which the broker reacts as it would without the proxy.
            return default;
        }
    }

    /// <summary>Null for a frame that is too short to be a response, such as an empty SASL token.</summary>
    public static int? CorrelationIdOf(byte[] response) =>
        response.Length < Prefix + sizeof(int) ? null : BinaryPrimitives.ReadInt32BigEndian(response.AsSpan(Prefix));

    public static IResponse ParseResponse(byte[] frame, RequestHeader request)
    {
        ProtocolReader reader = new(frame.AsMemory(Prefix));
        ResponseHeader.Read(ref reader, request.Api!, request.ApiVersion);
        IResponse body = request.Api!.NewResponse();
        body.Read(ref reader, request.ApiVersion);
        return body;
    }

    public static byte[] Of(RequestHeader header, IRequest body)
    {
        using ProtocolWriter writer = new();
        Frame.WriteRequest(writer, header, body);
        return writer.ToArray();
    }

    public static byte[] Of(RequestHeader request, IResponse body)
    {
        using ProtocolWriter writer = new();
        Frame.WriteResponse(writer, request, body);
        return writer.ToArray();
    }
}
