using Xunit;

namespace Broker.Browser.Tests;

public sealed class MessageTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task Markup_in_keys_values_and_headers_is_shown_as_text()
    {
        await CreateTopicAsync("markup");
        string json = $$"""{"id":9007199254740993,"note":"{{Markup}}","tags":[]}""";
        await ProduceAsync(
            "markup", new { key = Markup, value = json, headers = new[] { new { key = Markup, value = Markup } } });
        await OpenAsync("/topics/markup");
        await Expect(Records).ToHaveTextAsync([json]);

        await Records.ClickAsync();
        await Expect(Dialog.Locator("pre"))
            .ToHaveTextAsync([Markup, $$"""{ "id": 9007199254740993, "note": "{{Markup}}", "tags": [] }"""]);
        await Expect(Dialog.Locator("td")).ToHaveTextAsync([Markup, Markup]);
        await Expect(Page.Locator("b, img[src=x]")).ToHaveCountAsync(0);
        await Button("Hex").First.ClickAsync();
        await Expect(Field("Key")).ToContainTextAsync("00000000 3c 69 6d 67");
        await ScreenshotAsync("record");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Records_are_found_by_offset_local_time_and_filter_and_paged_without_gaps()
    {
        long start = DateTimeOffset.UtcNow.AddDays(-1).ToUnixTimeSeconds() / 60 * 60_000;
        static string Value(int index) => $$"""{"payment":{{index}},"currency":"EUR"}""";
        await CreateTopicAsync("payments");
        await ProduceAsync("payments", Enumerable.Range(0, 250).Select(
            index => new { key = $"user-{index % 9}", value = Value(index), timestamp = start + (index * 1000) }));
        await OpenAsync("/topics/payments");
        await Expect(Records).ToHaveTextAsync(Enumerable.Range(150, 100).Reverse().Select(Value));
        await ScreenshotAsync("messages");

        await Field("Filter").FillAsync("eur");
        await Field("Start from").SelectOptionAsync("oldest");
        foreach (int[] page in Enumerable.Range(0, 250).Chunk(100))
        {
            if (page[0] > 0)
                await Button("Continue").ClickAsync();
            await Expect(Records).ToHaveTextAsync(page.Select(Value));
        }

        await Field("Start from").SelectOptionAsync("offset");
        await Field("Offset").FillAsync("248");
        await Button("Search").ClickAsync();
        await Expect(Records).ToHaveTextAsync([Value(248), Value(249)]);

        await Field("Start from").SelectOptionAsync("time");
        await Field("Local time")
            .FillAsync($"{DateTimeOffset.FromUnixTimeMilliseconds(start + 249_000).AddHours(9):s}");
        await Button("Search").ClickAsync();
        await Expect(Records).ToHaveTextAsync([Value(249)]);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Binary_empty_null_and_large_values_are_distinguished()
    {
        await CreateTopicAsync("shapes");
        await ProduceAsync(
            "shapes", new { value = new string('x', 900_000) }, new { value = "" }, new { value = (string?)null });
        await OpenAsync("/topics/shapes");
        await Button("Produce record").ClickAsync();
        await Field("Format").SelectOptionAsync("hex");
        await Field("Value").FillAsync("00 f");
        await Button("Produce").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("Use pairs of hex digits");
        await Field("Value").FillAsync("00 ff");
        await Button("Produce").ClickAsync();
        await Expect(Records).ToHaveTextAsync(["hex 00 ff", "null", "empty", new string('x', 200) + "…"]);

        await Records.Last.ClickAsync();
        var download = await Page.RunAndWaitForDownloadAsync(() => Button("Download").ClickAsync());
        Assert.Equal(900_000, new FileInfo(await download.PathAsync()).Length);
    }
}
