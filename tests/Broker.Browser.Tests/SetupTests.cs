using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class SetupTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task The_export_is_downloaded_and_the_plan_of_a_changed_one_warns_of_its_loss()
    {
        await CreateTopicAsync("planned.kept", 2);
        await CreateTopicAsync("planned.dropped");
        await OpenAsync("/setup");
        await Field("Name prefixes").FillAsync("planned.");
        IDownload download = await Page.RunAndWaitForDownloadAsync(() => Button("Download export").ClickAsync());
        string export = await File.ReadAllTextAsync(await download.PathAsync(), Token);
        Assert.Equal("setup.yaml", download.SuggestedFilename);
        await ScreenshotAsync("setup-export");

        await Link("Plan").ClickAsync();
        await Field("Setup file").SetInputFilesAsync(await download.PathAsync());
        await Button("Show plan").ClickAsync();
        await Expect(Main).ToContainTextAsync("No changes");

        await Field("Or paste it").FillAsync("topics:\n  - nme: x\n  - name: '<b>bold</b>'");
        await Button("Show plan").ClickAsync();
        await Expect(Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("Either choose a file or paste one");
        await Field("Setup file").SetInputFilesAsync(Array.Empty<string>());
        await Button("Show plan").ClickAsync();
        await Expect(Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("file:2:");
        await ScreenshotAsync("setup-mistakes");

        await Field("Or paste it").FillAsync(
            export.Replace("planned.dropped", "planned.new").Replace("partitions: 2", "partitions: 4"));
        await Field("Also delete what the file does not list").CheckAsync();
        await Button("Show plan").ClickAsync();
        await Expect(Rows).ToContainTextAsync(["planned.new", "2 → 4", "Discards data"]);
        await Rows.Last.ScrollIntoViewIfNeededAsync();
        await ScreenshotAsync("setup-plan");
        Assert.Equal(2, (int)(await SendAsync(HttpMethod.Get, "topics/planned.kept"))["partitionCount"]!);
    }
}
