using Broker.Server.Http;
using Broker.Testing;
using Xunit;

namespace Broker.Browser.Tests;

public sealed class HealthTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task A_warning_shows_its_runbook_and_links_to_its_topic()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(2, Token);
        await cluster.CreateTopicAsync("mirrored", 1, Token);
        await using HttpServer server = await ServeAsync(cluster);
        await OpenAsync("/");

        var warning = Field("Warnings").Locator("li", new() { HasText = "topics with two replicas" });
        await warning.GetByText("Runbook", new() { Exact = true }).ClickAsync();
        await Expect(Dialog).ToContainTextAsync("a majority of two is both");
        await ScreenshotAsync("runbook");
        await Button("Close").ClickAsync();

        await ScreenshotAsync("health-warning");
        await warning.GetByText("mirrored", new() { Exact = true }).ClickAsync();
        await Expect(Main).ToContainTextAsync("No records");
    }
}
