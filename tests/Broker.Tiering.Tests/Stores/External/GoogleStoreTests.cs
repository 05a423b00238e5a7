using System.Collections.Concurrent;
using Broker.Server.Configuration;
using Broker.Tiering.Stores;
using Broker.Tiering.Stores.External;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Xunit;

namespace Broker.Tiering.Tests.Stores.External;

/// <summary>A server on loopback treats the conditions of writes as Google Cloud Storage documents them.</summary>
public sealed class GoogleStoreTests : IAsyncLifetime
{
    private readonly ConcurrentDictionary<string, byte[]> _objects = new();
    private string? _target;
    private WebApplication _server = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.Run(ServeAsync);
        await _server.StartAsync(Token);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task An_object_is_created_only_once()
    {
        using IObjectStore store = Open("gs://bucket/p");

        (await store.CreateAsync("k", new byte[] { 1 }, Token)).ThrowIfFailed();
        Assert.Equal(StoreStatus.AlreadyExists, (await store.CreateAsync("k", new byte[] { 2 }, Token)).Status);
        Assert.Equal([1], _objects["/bucket/p/k"]);

        (await store.PutAsync("k", new byte[] { 3 }, Token)).ThrowIfFailed();
        Assert.Equal([3], (await store.GetAsync("k", Token)).OrThrow());
        Assert.True((await AccessTest.HasConditionalWritesAsync(store, "test", Token)).OrThrow());
    }

    // Google signs the path with its reserved characters encoded, and this signature uses the path as it is sent.
    [Fact]
    public async Task The_path_is_sent_in_its_canonical_form()
    {
        using IObjectStore store = Open("gs://bucket/a=b");
        (await store.CreateAsync("k", new byte[1], Token)).ThrowIfFailed();
        Assert.Equal("/bucket/a%3Db/k", _target);
    }

    [Fact]
    public async Task As_an_S3_store_it_is_refused_with_the_remedy()
    {
        using IObjectStore store = Open("s3://bucket/p");

        var refusal = await Assert.ThrowsAsync<StoreException>(() => AccessTest.RunAsync(store, new Random(1), Token));
        Assert.Contains("gs://", refusal.Message);
    }

    // The expected value is from `curl --aws-sigv4 goog:goog:auto:storage`, for the same request.
    [Fact]
    public void The_signature_equals_that_of_curl()
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "https://store.test:8443/bucket/p/a%3Db")
        {
            Headers =
            {
                { "x-amz-date", "20270101T094605Z" },
                { "x-amz-content-sha256", "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824" },
            },
            Content = new StringContent("hello") { Headers = { { "Content-MD5", "XUFAKrxLKna5cZ2REBfFkg==" } } },
        };

        new GoogleConditions("dummy", "dummy-secret").Translate(request);

        Assert.Equal(
            "GOOG4-HMAC-SHA256 Credential=dummy/20270101/auto/storage/goog4_request, "
            + "SignedHeaders=content-md5;host;x-goog-content-sha256;x-goog-date;x-goog-if-generation-match, "
            + "Signature=b89bd09c28afaa4f02acedf8af0d3066becd726094e9e7a9c0a1c691f06b59ea",
            request.Headers.NonValidated["Authorization"].ToString());
    }

    private IObjectStore Open(string url) => ObjectStores.OpenPlain(new RemoteStorageOptions
    {
        Url = url,
        Endpoint = _server.Urls.Single(),
        AccessKey = "dummy",
        SecretKey = "dummy-secret",
    });

    // If-None-Match has no effect on a write.
    private async Task ServeAsync(HttpContext context)
    {
        HttpRequest request = context.Request;
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        string key = request.Path;
        _target = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
        bool Has(string prefix) =>
            request.Headers.Keys.Any(name => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
        Task FailAsync(int status, string code)
        {
            context.Response.StatusCode = status;
            return context.Response.WriteAsync($"<Error><Code>{code}</Code><Message>-</Message></Error>");
        }

        if (Has("x-amz-") && Has("x-goog-"))
            await FailAsync(400, "ExcessHeaderValues");
        else if (!$"{request.Headers.Authorization}".StartsWith(Has("x-goog-") ? "GOOG4-" : "AWS4-"))
            await FailAsync(400, "MalformedSecurityHeader");
        else if (request.Headers["x-goog-if-generation-match"] == "0" && _objects.ContainsKey(key))
            await FailAsync(412, "PreconditionFailed");
        else if (request.Method == "PUT")
            _objects[key] = body.ToArray();
        else if (request.Method == "DELETE")
            _objects.TryRemove(key, out _);
        else
            await SendAsync(context.Response, _objects[key]);
    }

    private static async Task SendAsync(HttpResponse response, byte[] data)
    {
        response.ContentLength = data.Length;
        await response.Body.WriteAsync(data);
    }
}
