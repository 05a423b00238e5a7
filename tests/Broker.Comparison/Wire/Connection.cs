using System.Buffers.Binary;
using System.Net.Sockets;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Comparison.Wire;

/// <summary>A plaintext connection with one request in flight.</summary>
internal sealed class Connection(HostAndPort address, string clientId) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    private TcpClient? _client;

    /// <summary>Null if the version cannot express the request.</summary>
    public static IRequest? AsSentIn(IRequest request, short version)
    {
        using var writer = new ProtocolWriter();
        try
        {
            request.Write(writer, version);
        }
        catch (ProtocolException)
        {
            return null;
        }

        var reader = new ProtocolReader(writer.ToArray());
        IRequest copy = ApiCatalogue.Of(request.ApiKey).NewRequest();
        copy.Read(ref reader, version);
        return copy;
    }

    /// <summary>Returns null if the broker closes the connection instead of responding.</summary>
    public async Task<IResponse?> SendAsync(IRequest request, short version)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        if (_client is null)
            await (_client = new() { NoDelay = true }).ConnectAsync(address.Host, address.Port, timeout.Token);
        using var writer = new ProtocolWriter();
        Frame.WriteRequest(writer, RequestHeader.For(request.ApiKey, version, 1, clientId), request);
        byte[] frame = new byte[sizeof(int)];
        try
        {
            NetworkStream stream = _client.GetStream();
            await stream.WriteAsync(writer.ToArray(), timeout.Token);
            await stream.ReadExactlyAsync(frame, timeout.Token);
            await stream.ReadExactlyAsync(frame = new byte[BinaryPrimitives.ReadInt32BigEndian(frame)], timeout.Token);
        }
        catch (IOException)
        {
            Dispose();
            return null;
        }

        var reader = new ProtocolReader(frame);
        ApiDescription api = ApiCatalogue.Of(request.ApiKey);
        ResponseHeader.Read(ref reader, api, version);
        IResponse response = api.NewResponse();
        response.Read(ref reader, version);
        return response;
    }

    public void Dispose() => Interlocked.Exchange(ref _client, null)?.Dispose();
}
