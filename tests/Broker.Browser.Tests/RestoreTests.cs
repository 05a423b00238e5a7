using Broker.Server.Http;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class RestoreTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task A_topic_is_restored_after_a_preview()
    {
        TestClusterOptions options = new()
        {
            Brokers = 1,
            RemoteStorage = true,
            Settings = { ["backup.interval.ms"] = "400" },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using HttpServer server = await ServeAsync(cluster);
        await cluster.CreateTopicAsync("orders", 1, Token);
        await OpenAsync("/topics");
        await Button("Restore from backup").ClickAsync();
        await Field("Topic or queue").FillAsync("orders");
        await UntilAsync(async () =>
        {
            await Button("Check again").ClickAsync();
            return (await Dialog.GetByRole(AriaRole.Alert).InnerTextAsync()).Contains("never overwrites");
        });

        await Field("New name").FillAsync("orders-old");
        await Field("Leave out missing or corrupt records").CheckAsync();
        await Expect(Dialog).ToContainTextAsync("Backup point");
        await ScreenshotAsync("plan");
        IRequest sent = await Page.RunAndWaitForRequestAsync(
            () => Button("Restore").ClickAsync(), request => request.Method == "POST");
        Assert.Contains("\"acceptDataLoss\":true", sent.PostData);
        await Expect(Link("orders-old")).ToBeVisibleAsync();
        await UntilAsync(async () =>
            await (await Page.APIRequest.GetAsync($"{Address}api/v1/restores")).TextAsync() == """{"restores":[]}""");
    }
}
