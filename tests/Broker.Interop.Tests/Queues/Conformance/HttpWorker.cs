using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Interop.Tests.Queues.Conformance;

internal sealed class HttpWorker(string address, string queue) : IWorker
{
    private readonly HttpClient _http = new() { BaseAddress = new($"http://{address}/api/v1/") };
    private readonly string _name = $"{Guid.NewGuid()}";

    public async Task<bool> SendAsync(string body, byte priority)
    {
        using HttpResponseMessage response = await _http.PostAsJsonAsync(
            $"topics/{queue}/records", new { records = new[] { new { value = body, priority } } }, IWorker.Token);
        return response.IsSuccessStatusCode;
    }

    public async Task<Job> ReceiveAsync()
    {
        JsonNode? job = null;
        await Deadline.UntilAsync($"a job of {queue}", IWorker.Limit, async () =>
            (job = (await PostAsync("receive", new { waitMs = 5000, consumer = _name }))["records"]!.AsArray()
                .FirstOrDefault()) is not null);
        return Job.Of((string)job!["value"]!, (int)job["deliveryCount"]! > 1, outcome => PostAsync(
            "acknowledge",
            new { receipts = new[] { (string)job["receipt"]! }, outcome = $"{outcome}".ToLowerInvariant() }));
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return default;
    }

    private async Task<JsonNode> PostAsync(string action, object body)
    {
        using HttpResponseMessage response =
            await _http.PostAsJsonAsync($"queues/{queue}/{action}", body, IWorker.Token);
        string text = await response.Content.ReadAsStringAsync(IWorker.Token);
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text is "" ? "{}" : text)!;
    }
}
