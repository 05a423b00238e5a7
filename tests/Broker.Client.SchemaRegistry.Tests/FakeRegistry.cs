using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;

namespace Broker.Client.SchemaRegistry.Tests;

/// <summary>The part of the REST API that serdes use, in memory and without validation.</summary>
internal sealed class FakeRegistry : HttpMessageHandler
{
    private readonly List<JsonObject> _versions = [];

    /// <summary>Each request's method and URL.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>Replaces the response, unless it returns null.</summary>
    public Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage?>>? Intercept { get; set; }

    public static HttpResponseMessage Response(string json, int status = 200) =>
        new((HttpStatusCode)status) { Content = new StringContent(json) };

    public static HttpResponseMessage Error(int status, int code) =>
        Response($$"""{"error_code":{{code}},"message":"refused"}""", status);

    public SchemaRegistryClient Connect(SchemaRegistryOptions? options = null) => new(
        (options ?? new() { RetryTimeout = TimeSpan.Zero }) with
        {
            Urls = options?.Urls is { Count: > 0 } urls ? urls : [new("http://registry.test")],
            Handler = this,
        });

    public void Respond(Func<HttpRequestMessage, HttpResponseMessage?> respond) =>
        Intercept = (request, _) => Task.FromResult(respond(request));

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken token)
    {
        Requests.Enqueue($"{request.Method} {request.RequestUri!.AbsoluteUri}");
        if (Intercept is { } intercept && await intercept(request, token) is { } replaced)
            return replaced;
        JsonNode? body =
            request.Content is null ? null : JsonNode.Parse(await request.Content.ReadAsStringAsync(token));
        string[] path = [.. request.RequestUri.AbsolutePath.Split('/').Skip(1).Select(Uri.UnescapeDataString)];
        lock (_versions)
        {
            (JsonObject? found, int missing) = path switch
            {
                ["schemas", "ids", var id] => (_versions.Find(each => $"{each["id"]}" == id), 40403),
                ["subjects", var subject] => (Find(subject, body!), 40403),
                ["subjects", var subject, "versions"] => (Find(subject, body!) ?? Add(subject, body!.AsObject()), 0),
                ["subjects", var subject, "versions", var version] =>
                    (Of(subject).LastOrDefault(each => version == "latest" || $"{each["version"]}" == version), 40401),
                _ => (null, 404),
            };
            return found is null ? Error(404, missing) : Response(found.ToJsonString());
        }
    }

    private IEnumerable<JsonObject> Of(string subject) => _versions.Where(each => $"{each["subject"]}" == subject);

    private JsonObject? Find(string subject, JsonNode body) =>
        Of(subject).FirstOrDefault(each => JsonNode.DeepEquals(each["schema"], body["schema"]));

    private JsonObject Add(string subject, JsonObject body)
    {
        (body["subject"], body["version"], body["id"]) = (subject, Of(subject).Count() + 1, _versions.Count + 1);
        _versions.Add(body);
        return body;
    }
}
