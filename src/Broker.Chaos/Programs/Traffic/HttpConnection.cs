using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>A connection of the program to the HTTP API.</summary>
internal sealed class HttpConnection(
    ProxiedConnection connection, int instance, ProgramTraffic traffic, HttpCalls calls)
    : ProgramConnection(connection, instance, traffic)
{
    /// <summary>A larger message is forwarded without being interpreted.</summary>
    private const int MaxBufferedBytes = 64 << 20;

    private const string Problem = $$"""
        {"title":"Service Unavailable","status":503,"code":"NOT_ENOUGH_REPLICAS",
        "detail":"{{ProgramTraffic.RejectionText}}","remedy":"Retry the request."}
        """;

    private static readonly byte[] Continue = "HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray();

    /// <summary>A request without effect, whose response keeps a rejection's place among the other responses.</summary>
    private static readonly byte[] Placeholder = "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray();

    private readonly ConcurrentQueue<HttpCall> _inFlight = new();

    protected override async Task ReadProgramAsync(CancellationToken token)
    {
        for (HttpReader reader = new(Connection.Client); ;)
        {
            HttpCall call = new(Instance, await reader.ReadHeadAsync(token));
            Traffic.NoteRequest();
            _inFlight.Enqueue(call);
            if (call.Head.Has("Expect", "100-continue"))
                await SendToProgramAsync(null, Continue, token);
            await BufferAsync(call.Head, reader.ReadBodyAsync(call.Head, false, token), async (bytes, body) =>
            {
                call.Request = body is null ? null : calls.OfRequest(call, body);
                call.Request?.Library = ClientLibrary.Http;
                if (call.Request is not null)
                    await Traffic.PassAsync(call.Request, token);
                await Connection.Server.WriteAsync(call.Request is { IsRejected: true } ? Placeholder : bytes, token);
            });
        }
    }

    protected override async Task ReadBrokerAsync(CancellationToken token)
    {
        for (HttpReader reader = new(Connection.Server); ;)
        {
            HttpHead head = await reader.ReadHeadAsync(token);
            string status = head.Word(1);
            if (status == "100")
                continue;
            if (!_inFlight.TryDequeue(out HttpCall? call))
                return;
            var pieces = status is "204" or "304" || call.Head.Word(0) == "HEAD"
                ? AsyncEnumerable.Empty<(byte[], bool)>()
                : reader.ReadBodyAsync(head, mayEndWithStream: true, token);
            if (call.Request is not { IsRejected: true })
            {
                await BufferAsync(head, pieces, (bytes, body) =>
                {
                    Exchange? response = body is null ? null : calls.OfResponse(call, status, body);
                    response?.Library = ClientLibrary.Http;
                    return SendToProgramAsync(response, bytes, token);
                });
                continue;
            }

            await pieces.CountAsync(token);
            string rejection = "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/problem+json\r\n"
                + $"Content-Length: {Problem.Length}\r\n\r\n{Problem}";
            await SendToProgramAsync(null, Encoding.ASCII.GetBytes(rejection), token);
            if (call.Head.Has("Connection", "close"))
                return;
        }
    }

    /// <summary>Sends a message with its whole body, or an event stream with each event's data.</summary>
    /// <param name="send">Gets the bytes to forward, and the body or event that they complete, if any.</param>
    private static async Task BufferAsync(
        HttpHead head, IAsyncEnumerable<(byte[] Bytes, bool IsContent)> pieces, Func<byte[], byte[]?, Task> send)
    {
        (List<byte> bytes, List<byte> body) = ([.. head.Bytes], []);
        bool isStream = head.Has("Content-Type", "text/event-stream"), isWhole = true;
        if (isStream)
            await FlushAsync(null);
        await foreach ((byte[] piece, bool isContent) in pieces)
        {
            bytes.AddRange(piece);
            body.AddRange(isContent ? piece : []);
            if (body.Count > MaxBufferedBytes || bytes.Count > MaxBufferedBytes)
            {
                body.Clear();
                await FlushAsync(null);
            }
            else if (isStream)
            {
                await FlushAsync(TakeEvents(body));
            }
        }

        await FlushAsync(isWhole ? [.. body] : null);

        async Task FlushAsync(byte[]? content)
        {
            await send([.. bytes], content);
            bytes.Clear();
            isWhole = false;
        }
    }

    /// <summary>Removes the complete server-sent events, and returns their data; null if there are none.</summary>
    private static byte[]? TakeEvents(List<byte> stream)
    {
        const string Data = "data:";
        int end = CollectionsMarshal.AsSpan(stream).LastIndexOf("\n\n"u8);
        if (end < 0)
            return null;
        string[] lines = Encoding.UTF8.GetString(CollectionsMarshal.AsSpan(stream)[..end]).Split('\n');
        stream.RemoveRange(0, end + 2);
        return Encoding.UTF8.GetBytes(string.Concat(
            from line in lines where line.StartsWith(Data, StringComparison.Ordinal) select line[Data.Length..]));
    }
}
