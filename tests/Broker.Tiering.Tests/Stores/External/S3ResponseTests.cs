using System.Collections.Concurrent;
using Broker.Server.Configuration;
using Broker.Tiering.Stores;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Broker.Tiering.Tests.Stores.External;

/// <summary>A server on loopback gives scripted responses, and then 200.</summary>
public sealed class S3ResponseTests : IAsyncLifetime
{
    private const string Secret = "dummy-secret";

    private readonly ConcurrentQueue<(int Status, string Body)> _responses = new();
    private Dictionary<string, string> _headers = [];
    private WebApplication _server = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private RemoteStorageOptions Options =>
        new() { Url = "s3://bucket/p", Endpoint = _server.Urls.Single(), AccessKey = "dummy", SecretKey = Secret };

    public async ValueTask InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.Run(async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null);
            _headers = context.Request.Headers.ToDictionary(each => each.Key, each => $"{each.Value}");
            (context.Response.StatusCode, string body) = _responses.TryDequeue(out var next) ? next : (200, "");
            context.Response.ContentLength = body.Length;
            await context.Response.WriteAsync(body);
        });
        await _server.StartAsync(Token);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("", "Unavailable")]
    [InlineData("page not found", "Unavailable")]
    [InlineData("<html><body><h1>404 Not Found</h1><hr></body></html>", "Unavailable")]
    [InlineData("<Error><Code>NoSuchKey</Code></Error>", "NotFound")]
    public async Task Only_the_stores_own_404_means_that_an_object_is_missing(string body, string status)
    {
        using IObjectStore store = ObjectStores.OpenPlain(Options);
        _responses.Enqueue((404, body));
        Assert.Equal(status, $"{(await store.GetAsync("k", Token)).Status}");
    }

    [Fact]
    public async Task An_error_has_the_stores_message_without_the_secret()
    {
        using IObjectStore store = ObjectStores.OpenPlain(Options);
        Fail(1, 403, "AccessDenied", $"No kms:Decrypt for {Secret}.");
        Assert.Equal(
            "cannot get s3://bucket/p/k: HTTP 403 AccessDenied: No kms:Decrypt for [hidden]",
            (await store.GetAsync("k", Token)).Error);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("AES256", null)]
    [InlineData("aws:kms", "alias/logs")]
    public async Task Uploads_request_the_configured_encryption(string? method, string? key)
    {
        using IObjectStore store = ObjectStores.OpenPlain(Options with { Encryption = method, KmsKey = key });
        (await store.CreateAsync("k", new byte[1], Token)).ThrowIfFailed();
        Assert.Equal(method, _headers.GetValueOrDefault("x-amz-server-side-encryption"));
        Assert.Equal(key, _headers.GetValueOrDefault("x-amz-server-side-encryption-aws-kms-key-id"));
    }

    // Cloudflare R2 and Google Cloud Storage respond with 429 to more than one write per second of the same object.
    [Theory]
    [InlineData(503, "SlowDown")]
    [InlineData(429, "TooManyRequests")]
    public async Task Throttling_outlasts_the_usual_attempts(int status, string code)
    {
        using IObjectStore store = ObjectStores.Open(
            Options with { RequestTimeout = TimeSpan.FromMinutes(5) }, TimeProvider.System, new Random(1));
        Fail(ResilientStore.Attempts, status, code);
        (await store.PutAsync("k", new byte[1], Token)).ThrowIfFailed();
    }

    // Cloudflare R2 implements neither chunked signatures nor most of these headers.
    [Fact]
    public async Task An_upload_has_only_the_amazon_headers_of_a_plain_signature()
    {
        using IObjectStore store = ObjectStores.OpenPlain(Options);
        (await store.CreateAsync("k", new byte[1], Token)).ThrowIfFailed();
        Assert.Equal(
            ["x-amz-content-sha256", "x-amz-date"],
            _headers.Keys.Select(name => name.ToLowerInvariant()).Where(name => name.Contains("x-amz-")).Order());
        Assert.DoesNotContain("STREAMING", string.Concat(_headers.Values));
    }

    [Fact]
    public async Task A_command_outlasts_an_outage_once_the_store_has_responded()
    {
        using var store = new ResilientStore(ObjectStores.OpenPlain(Options), Options, TimeProvider.System, new(1))
        {
            OutageTimeout = TimeSpan.FromMinutes(5),
        };
        Fail(ResilientStore.Attempts, 500, "InternalError");
        Assert.Equal(StoreStatus.Unavailable, (await store.DeleteAsync("k", Token)).Status);

        (await store.DeleteAsync("k", Token)).ThrowIfFailed();
        Fail(ResilientStore.Attempts, 500, "InternalError");
        (await store.DeleteAsync("k", Token)).ThrowIfFailed();
    }

    private void Fail(int times, int status, string code, string message = "-")
    {
        for (int i = 0; i < times; i++)
            _responses.Enqueue((status, $"<Error><Code>{code}</Code><Message>{message}</Message></Error>"));
    }
}
