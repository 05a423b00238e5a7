using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Broker.HttpApi;
using Broker.Model;
using Broker.Server.Http;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

/// <summary>
/// Gives each test a new tab. A script error, a content security policy violation or a request to another origin
/// fails the test.
/// </summary>
public abstract class ConsoleTest(ConsoleFixture fixture) : IAsyncLifetime
{
    protected const string Markup = "<img src=x onerror=alert(1)><b>bold</b>";

    private static readonly HttpClient Http = new();

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected ConsoleFixture Fixture => fixture;

    protected ConcurrentQueue<string> Violations { get; } = [];

    protected string Address { get; set; } = fixture.Address;

    /// <summary>The only other origin that the tab may visit.</summary>
    protected string? Issuer { get; set; }

    protected IPage Page { get; private set; } = null!;

    protected ILocator Main => Page.Locator("main");

    protected ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    protected ILocator Rows => Main.Locator("tbody tr");

    /// <summary>Accepts a loss in a dialog that does not ask for a name.</summary>
    protected ILocator Discard => Field("Discard this data");

    /// <summary>Where the test prepares and checks its data: by default, the development cluster.</summary>
    protected virtual (HttpClient Client, string Address) Api => (Http, fixture.Address);

    protected ILocator Records => Page.GetByTitle("Open record");

    public async ValueTask InitializeAsync()
    {
        Page = await fixture.Browser.NewPageAsync(new()
        {
            ViewportSize = new() { Width = 1440, Height = 900 },
            TimezoneId = "Asia/Tokyo",
            ReducedMotion = ReducedMotion.Reduce,

            // The secure cluster has a CA of its own.
            IgnoreHTTPSErrors = true,
        });
        Page.PageError += (_, error) => Violations.Enqueue(error);
        Page.Request += (_, request) =>
        {
            if (!request.Url.StartsWith(Address, StringComparison.Ordinal)
                && !request.Url.StartsWith($"{Issuer}/", StringComparison.Ordinal))
            {
                Violations.Enqueue($"Outside request: {request.Url}");
            }
        };
        await Page.AddInitScriptAsync(
            "addEventListener('securitypolicyviolation', e => { throw new Error('CSP: ' + e.violatedDirective); })");
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        TestContext.Current.TestOutputHelper?.WriteLine(await Page.Locator("body").InnerTextAsync());
        await Page.CloseAsync();
        await UntilAsync(async () =>
            (await SendAsync((Http, fixture.Address), HttpMethod.Post, "dev/heal", null))["brokers"]!.AsArray()
                .All(broker => (string?)broker!["state"] == "running"));
        Assert.True(Violations.IsEmpty, string.Join('\n', Violations));
    }

    protected static ILocatorAssertions Expect(ILocator locator) => Assertions.Expect(locator);

    protected static async Task UntilAsync(Func<Task<bool>> condition)
    {
        for (int attempt = 0; !await condition(); attempt++)
        {
            Assert.True(attempt < 600, "Timed out waiting for a condition.");
            await Task.Delay(100, Token);
        }
    }

    /// <summary>Uses the console of another cluster than the development cluster.</summary>
    protected async Task<HttpServer> ServeAsync(TestCluster cluster)
    {
        HttpServer server = await HttpApiServer.StartAsync(
            new(new HostAndPort("127.0.0.1", 0), () => cluster[1].Node, NullLoggerFactory.Instance), Token);
        Address = $"http://{server.BoundAddress}/";
        return server;
    }

    protected async Task SignInAsync(string user, string password)
    {
        await Field("User name").FillAsync(user);
        await Field("Password").FillAsync(password);
        await Field("Password").PressAsync("Enter");
    }

    protected Task OpenAsync(string route) => Page.GotoAsync($"{Address}#{route}");

    protected ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    protected ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    protected ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true }).Last;

    protected ILocator Figure(string label) => Page.Locator($"dt:text-is('{label}') + dd");

    protected Task CreateTopicAsync(string name, int partitions = 1) => PostAsync("topics", new { name, partitions });

    protected Task ProduceAsync(string topic, params IEnumerable<object> records) =>
        PostAsync($"topics/{topic}/records", new { records });

    protected Task<JsonNode> PostAsync(string route, object? body = null) => SendAsync(HttpMethod.Post, route, body);

    protected Task<JsonNode> SendAsync(HttpMethod method, string route, object? body = null) =>
        SendAsync(Api, method, route, body);

    /// <summary>Saves the page in both themes and narrow, if <c>BROKER_SCREENSHOTS</c> names a directory.</summary>
    protected async Task ScreenshotAsync(string name)
    {
        if (Environment.GetEnvironmentVariable("BROKER_SCREENSHOTS") is not { } directory)
            return;

        await Expect(Page.Locator(".loading")).ToHaveCountAsync(0);
        foreach (ColorScheme scheme in (ColorScheme[])[ColorScheme.Dark, ColorScheme.Light])
        {
            await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
            await Page.ScreenshotAsync(new() { Path = Path.Combine(directory, $"{name}-{scheme}.png") });
        }

        PageViewportSizeResult size = Page.ViewportSize!;
        await Page.SetViewportSizeAsync(420, 900);
        await Page.ScreenshotAsync(new() { Path = Path.Combine(directory, $"{name}-Narrow.png") });
        await Page.SetViewportSizeAsync(size.Width, size.Height);
    }

    private static async Task<JsonNode> SendAsync(
        (HttpClient Client, string Address) api, HttpMethod method, string route, object? body)
    {
        using var request = new HttpRequestMessage(method, $"{api.Address}api/v1/{route}");
        request.Content = body is null ? null : JsonContent.Create(body);
        using HttpResponseMessage response = await api.Client.SendAsync(request, Token);
        string text = await response.Content.ReadAsStringAsync(Token);
        Assert.True(response.IsSuccessStatusCode, text);
        return text.Length == 0 ? new JsonObject() : JsonNode.Parse(text)!;
    }
}
