using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Broker.Chaos.Tests.Production;

internal static class JsonCalls
{
    /// <param name="call">The method and the path, such as <c>DELETE topics/t</c>.</param>
    /// <exception cref="HttpRequestException">The request failed. The message has the broker's explanation.</exception>
    public static async Task<JsonNode> CallAsync(
        this HttpClient http, string call, object? body, CancellationToken token)
    {
        using HttpRequestMessage request = new(new(call.Split(' ')[0]), call.Split(' ')[1]);
        request.Content = body is null ? null : JsonContent.Create(body);
        using HttpResponseMessage response = await http.SendAsync(request, token);
        string text = await response.Content.ReadAsStringAsync(token);
        return response.IsSuccessStatusCode
            ? JsonNode.Parse(text.Length > 0 ? text : "{}")!
            : throw new HttpRequestException($"{call}: {text}", null, response.StatusCode);
    }
}
