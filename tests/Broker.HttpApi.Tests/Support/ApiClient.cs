using System.Text;
using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests.Support;

/// <summary>Sends requests such as "GET topics". In bodies, a single quote stands for a double quote.</summary>
public sealed class ApiClient(HttpClient http, params (string Name, string Value)[] headers)
{
    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public HttpClient Http => http;

    public ApiClient With(string name, string value) => new(http, [.. headers, (name, value)]);

    public ApiClient As(string user, string password) =>
        With("Authorization", "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    public async Task<JsonNode> OkAsync(string line, string? body = null) => (await SendAsync(line, body)).Json;

    public Task<Reply> SendAsync(string line, string? body = null) => SendContentAsync(
        line, body is null ? null : new StringContent(body.Replace('\'', '"'), null, "application/json"));

    public async Task<Reply> SendContentAsync(string line, HttpContent? content)
    {
        using HttpResponseMessage response = await OpenAsync(line, content);
        return new Reply(
            (int)response.StatusCode, await response.Content.ReadAsStringAsync(Token),
            response.Content.Headers.ContentType?.MediaType, response.Headers);
    }

    public async Task<HttpResponseMessage> OpenAsync(string line, HttpContent? content = null)
    {
        string[] parts = line.Split(' ', 2);
        using var request = new HttpRequestMessage(new(parts[0]), new Uri(parts[1], UriKind.Relative));
        request.Content = content;
        foreach ((string name, string value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
    }

    public async Task<Reply> UntilAsync(string line, Func<Reply, bool> holds, string? body = null)
    {
        for (long deadline = Environment.TickCount64 + 60_000; ; await Task.Delay(20, Token))
        {
            Reply reply = await SendAsync(line, body);
            if (holds(reply))
                return reply;
            Assert.True(Environment.TickCount64 < deadline, $"{line}: {reply.Text}");
        }
    }

    public Task<JsonNode> CreateAsync(string topic, int partitions = 1) =>
        OkAsync("POST topics", $"{{'name':'{topic}','partitions':{partitions}}}");

    public Task<JsonNode> ProduceAsync(string topic, params IEnumerable<string> records) =>
        OkAsync($"POST topics/{topic}/records", $"{{'records':[{string.Join(',', records)}]}}");

    /// <summary>Follows the cursor to the end, and returns the values.</summary>
    public async Task<List<string>> ReadAllAsync(string topic, string start = "from=earliest", int limit = 1000)
    {
        List<string> values = [];
        while (true)
        {
            JsonNode page = await OkAsync($"GET topics/{topic}/records?{start}&limit={limit}");
            Assert.InRange(page["records"]!.AsArray().Count, 0, limit);
            values.AddRange(Column(page["records"], "value"));
            if ((bool)page["caughtUp"]!)
                return values;
            start = $"cursor={page["cursor"]}";
        }
    }

    public static string[] Column(JsonNode? items, string field) =>
        [.. items!.AsArray().Select(item => item![field]?.ToString() ?? "<null>")];
}
