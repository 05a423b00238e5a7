using System.Text.Json.Nodes;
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

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Records_are_exported_in_a_form_that_can_be_produced_and_are_purged()
    {
        await CreateTopicAsync("archive");
        await CreateTopicAsync("restored");
        object[] headers = [new { key = "h", value = "/w==", encoding = "base64" }, new { key = "none" }];
        await ProduceAsync("archive", Enumerable.Range(0, 1200).Select(value => new { value }));
        await ProduceAsync(
            "archive", new { key = "k", value = (string?)null },
            new { value = "/wA=", valueEncoding = "base64", headers });
        await OpenAsync("/topics/archive");
        await Button("Export").ClickAsync();
        await ScreenshotAsync("export");
        JsonObject[] all = await DownloadAsync("Save file", "archive.jsonl");
        Array.ForEach(all, record => record.Remove("offset"));
        await ProduceAsync("restored", all);
        Assert.Equal(await ReadAsync("archive"), await ReadAsync("restored"));

        await Field("Filter").FillAsync("119");
        await Button("Search").ClickAsync();
        await Button("Export").ClickAsync();
        await Field("Maximum records").FillAsync("2");
        JsonObject[] matches = await DownloadAsync("Save file", "archive-partial.jsonl");
        Assert.Equal(["119", "1119"], matches.Select(each => $"{each["value"]}"));

        await Records.GetByText("1197").ClickAsync();
        Assert.Equal(1197, (int)Assert.Single(await DownloadAsync("Export record", "archive-0-1197.json"))["offset"]!);
        await Button("Purge up to here").ClickAsync();
        await Expect(Button("Purge")).ToBeDisabledAsync();
        await Field("Type its name to confirm").FillAsync("archive");
        await ScreenshotAsync("purge");
        await Button("Purge").ClickAsync();
        await Expect(Records).ToHaveTextAsync(["1199", "1198"]);

        await Button("Purge records").ClickAsync();
        await Field("Type its name to confirm").FillAsync("archive");
        await Button("Purge").ClickAsync();
        await Expect(Page.GetByText("Purged 4 offsets")).ToBeVisibleAsync();
        Assert.Equal("[]", await ReadAsync("archive"));
    }

    private async Task<string> ReadAsync(string topic) =>
        (await SendAsync(HttpMethod.Get, $"topics/{topic}/records?limit=2000"))["records"]!.ToJsonString();

    private async Task<JsonObject[]> DownloadAsync(string button, string fileName)
    {
        var download = await Page.RunAndWaitForDownloadAsync(() => Button(button).ClickAsync());
        Assert.Equal(fileName, download.SuggestedFilename);
        string[] lines = await File.ReadAllLinesAsync(await download.PathAsync(), Token);
        return [.. lines.Select(line => JsonNode.Parse(line)!.AsObject())];
    }
}
