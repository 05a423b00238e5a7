using System.Net;
using System.Text;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Programs.Traffic;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traffic;

public sealed class HttpConnectionTests : ProxyFixture
{
    private const string Record = """{"value":"x","receipt":"r","headers":[{"key":"chaos-id","value":"1"}]}""";
    private const string Page = $$"""{"records":[{{Record}}]}""";
    private const string Chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n";

    private protected override ClientProtocol Protocol => ClientProtocol.Http;

    [Theory]
    [InlineData("accept", "204 No Content", "Delivered Committed")]
    [InlineData("accept", "409 Conflict\r\ncontent-length: 0", "Delivered CommitSent")]
    [InlineData("release", "204 No Content", "Delivered Released")]
    [InlineData("renew", "204 No Content", "Delivered")]
    public async Task A_receipt_links_an_acknowledgement_to_its_delivery(string outcome, string status, string steps)
    {
        await PassAsync(Client, Post("queues/jobs/receive", "{}"));
        await PassAsync(Server, Bytes($"{Chunked}\r\n{Chunk(Page[..9])}{Chunk(Page[9..])}{Chunk("")}"));

        await PassAsync(Client, Post("queues/jobs/acknowledge", $$"""{"receipts":["r"],"outcome":"{{outcome}}"}"""));
        await PassAsync(Server, Bytes($"HTTP/1.1 {status}\r\n\r\n"));

        Assert.Equal(steps, StepsOf(1));
    }

    [Theory]
    [InlineData(Page, "WriteSent WriteStored")]
    [InlineData($"{{}}\n{Record}\n", "WriteSent WriteStored")]
    [InlineData("{\"records\":[", "")]
    [InlineData("""{"records":[7,{"value":"\ud800","valueEncoding":"base64"}]}""", "")]
    public async Task A_write_is_forwarded_in_any_format(string body, string steps)
    {
        await PassAsync(Client, Post("topics/out/records", body));
        await PassAsync(Server, Bytes($"{Chunked}\r\n{Chunk("")}"));

        Assert.Equal((steps, 1), (StepsOf(1), Traffic.Work.Written));
    }

    [Fact]
    public async Task A_rejected_write_gets_status_503_and_does_not_reach_the_broker()
    {
        Traffic.OnOutput = RejectedWrite.Reject;
        using HttpClient http = new(new SocketsHttpHandler
        {
            UseProxy = false,
            Expect100ContinueTimeout = Timeout.InfiniteTimeSpan,
            ConnectCallback = (_, _) => new(Client),
        });
        http.DefaultRequestHeaders.ExpectContinue = true;
        using StringContent body = new(Page);

        Task<HttpResponseMessage> call = http.PostAsync("http://localhost/api/v1/topics/out/records", body, Token);
        Assert.Equal("GET", (await new HttpReader(Server).ReadHeadAsync(Token)).Word(0));
        await Server.WriteAsync(Bytes($"{Chunked}\r\n{Chunk("live")}{Chunk("")}"), Token);

        using HttpResponseMessage response = await call;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Equal(default, Traffic.Work);
    }

    [Fact]
    public async Task A_tail_delivers_each_event_as_it_arrives()
    {
        await PassAsync(Client, Bytes("GET /api/v1/topics/in/tail?from=-1 HTTP/1.1\r\n\r\n"));
        await PassAsync(Server, Bytes($"{Chunked}Content-Type: text/event-stream\r\n\r\n"));

        await PassAsync(Server, Bytes(Chunk($"event: records\ndata: {Page[..9]}") + Chunk($"{Page[9..]}\n\n")));

        Assert.Equal("Delivered", StepsOf(1));
    }

    [Fact]
    public async Task An_empty_receive_is_no_work()
    {
        await PassAsync(Client, Post("queues/jobs/receive", "{}"));
        await PassAsync(Server, Bytes($"{Chunked}\r\n{Chunk("{\"records\":[]}")}{Chunk("")}"));

        Assert.True(Traffic.Consumes);
        Assert.Equal(default, Traffic.Work);
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static string Chunk(string text) => $"{text.Length:x}\r\n{text}\r\n";

    private static byte[] Post(string route, string body) =>
        Bytes($"POST /api/v1/{route} HTTP/1.1\r\nContent-Length: {body.Length}\r\n\r\n{body}");
}
