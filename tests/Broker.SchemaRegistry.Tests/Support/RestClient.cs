using System.Text;
using System.Text.Json.Nodes;

namespace Broker.SchemaRegistry.Tests.Support;

/// <summary>Sends requests as they are written.</summary>
internal sealed class RestClient(Uri url, HttpMessageHandler? handler = null) : IDisposable
{
    public HttpClient Http { get; } = new(handler ?? new SocketsHttpHandler { UseProxy = false }) { BaseAddress = url };

    /// <param name="line">The method and the path, such as "GET /subjects".</param>
    public async Task<(int Status, string Body)> SendAsync(string line, string? body = null)
    {
        string[] parts = line.Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]);
        if (body is not null)
            request.Content = new StringContent(body, Encoding.UTF8, "application/vnd.schemaregistry.v1+json");
        using HttpResponseMessage response = await Http.SendAsync(request, Samples.Token);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(Samples.Token));
    }

    public async Task<string> TextAsync(string line, string? body = null)
    {
        (int status, string text) = await SendAsync(line, body);
        Assert.True(status == 200, $"{line}: {status} {text}");
        return text;
    }

    public async Task<JsonNode> JsonAsync(string line, string? body = null) =>
        JsonNode.Parse(await TextAsync(line, body))!;

    public async Task<int> RegisterAsync(string subject, string schema, string type = "AVRO") =>
        (int)(await JsonAsync($"POST /subjects/{subject}/versions", Samples.Body(schema, type)))["id"]!;

    public async Task<JsonNode> RefusedAsync(int code, string line, string? body = null)
    {
        (int status, string text) = await SendAsync(line, body);
        Assert.True(status == (code < 1000 ? code : code / 100), $"{line}: {status} {text}");
        JsonNode error = JsonNode.Parse(text)!;
        Assert.Equal(code, (int)error["error_code"]!);
        return error;
    }

    public void Dispose() => Http.Dispose();
}
