using Broker.Aspire.Hosting;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace Broker.Aspire.Tests;

/// <summary>Uses Aspire's dashboard in headless Chromium.</summary>
[Trait("Tier", "Full")]
public sealed class DashboardTests : IDisposable
{
    private const int TimeoutMs = 120_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("dashboard-").FullName;
    private readonly PortReservation _ports = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _ports.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task It_shows_the_cluster_and_kills_stops_and_starts_its_brokers()
    {
        Requires.Programs("chromium");
        string address = $"http://127.0.0.1:{_ports.Next()}", login = $"{Guid.NewGuid():N}";
        IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(
        [
            .. TestAppHost.Offline, "environment=Development", "Logging:LogLevel:Default=Warning",
            $"ASPNETCORE_URLS={address}", $"ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL=http://127.0.0.1:{_ports.Next()}",
            "ASPIRE_ALLOW_UNSECURED_TRANSPORT=true", $"ASPIRE_DASHBOARD_FRONTEND_BROWSERTOKEN={login}",
        ]);
        builder.Configuration["Aspire:Store:Path"] = _folder;
        BrokerClusterResource cluster = builder.AddBroker("events").WithTopic("orders").Resource;
        await using DistributedApplication app = builder.Build();
        await app.StartAsync(Token);
        try
        {
            await app.ResourceNotifications.WaitForResourceHealthyAsync("events", Token);
            await app.ResourceNotifications.WaitForResourceHealthyAsync("aspire-dashboard", Token);
            using IPlaywright playwright = await Playwright.CreateAsync();
            await using IBrowser browser = await OfflineChromium.LaunchAsync(playwright, Requires.Find("chromium")!);
            IPage page = await browser.NewPageAsync(
                new() { BaseURL = address, Locale = "en-US", ViewportSize = new() { Width = 1600, Height = 900 } });
            page.SetDefaultTimeout(TimeoutMs);
            SetDefaultExpectTimeout(TimeoutMs);
            await page.GotoAsync($"/login?t={login}");
            await UseAsync(page, cluster.ConnectionStringExpression.ValueExpression);
        }
        finally
        {
            await app.StopAsync(CancellationToken.None);
        }
    }

    private static async Task UseAsync(IPage page, string servers)
    {
        await Expect(Row("events")).ToContainTextAsync(servers);
        await Expect(Row("events-1")).ToContainTextAsync(servers.Split(',')[0]);
        await Expect(Row("events-1").GetByRole(AriaRole.Link)).ToHaveTextAsync(["Console"]);

        await Button("events-1", "Kill").ClickAsync();
        await Expect(Button("events-1", "Start resource")).ToBeVisibleAsync();
        await Button("events-2", "Stop resource").ClickAsync();
        await Expect(Row("events")).ToContainTextAsync("Unavailable");
        await Button("events-1", "Start resource").ClickAsync();
        await Expect(Row("events")).ToContainTextAsync("Running");

        IPage console = await page.RunAndWaitForPopupAsync(() => Row("events").GetByRole(AriaRole.Link).ClickAsync());
        await Expect(console.GetByRole(AriaRole.Heading, new() { Name = "Overview" })).ToBeVisibleAsync();
        await ExpectPageAsync("/consolelogs/resource/events", "Start the stopped brokers");
        await ExpectPageAsync("/metrics/resource/events-3", "broker.connections");

        ILocator Row(string name) =>
            page.GetByRole(AriaRole.Row).Filter(new() { Has = page.GetByText(name, new() { Exact = true }) });

        ILocator Button(string resource, string name) =>
            Row(resource).GetByRole(AriaRole.Button, new() { Name = name });

        async Task ExpectPageAsync(string path, string text)
        {
            await page.GotoAsync(path);
            await Expect(page.GetByText(text).First).ToBeVisibleAsync();
        }
    }
}
