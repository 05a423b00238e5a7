using Broker.Client;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class TopicTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task A_topic_is_configured_extended_and_deleted_after_confirmation()
    {
        await CreateTopicAsync("invoices");
        await OpenAsync("/topics/invoices/configuration");
        ILocator retention = Rows.Filter(new() { Has = Button("Edit retention.ms") });
        await Button("Edit retention.ms").ClickAsync();
        await Field("Value").FillAsync("soon");
        await Button("Save").ClickAsync();
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("soon");
        await ScreenshotAsync("invalid");
        await Field("Value").FillAsync("3600000");
        await Discard.CheckAsync();
        await Button("Save").ClickAsync();
        await Expect(retention).ToContainTextAsync("3600000 (1 h)");
        await Expect(Rows.GetByText("Overridden")).ToHaveCountAsync(1);
        await ScreenshotAsync("configuration");
        await Button("Reset retention.ms").ClickAsync();
        await Button("Reset").ClickAsync();
        await Expect(retention).ToContainTextAsync("Default");

        await Button("Add partitions").ClickAsync();
        await Field("New total").FillAsync("4");
        await Button("Add").ClickAsync();
        await Link("Partitions").ClickAsync();
        await Expect(Rows).ToHaveCountAsync(4);
        await ScreenshotAsync("partitions");

        await Button("Delete topic").ClickAsync();
        await Field("Type its name to confirm").FillAsync("invoice");
        await Expect(Button("Delete")).ToBeDisabledAsync();
        await Field("Type its name to confirm").FillAsync("invoices");
        await Button("Delete").ClickAsync();
        await Expect(Button("Create topic")).ToBeVisibleAsync();
        await ScreenshotAsync("topics");
        await OpenAsync("/topics/invoices");
        await Expect(Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("does not exist");
    }

    [Fact]
    public async Task Topics_are_sorted_by_size_rate_and_consumers()
    {
        foreach (string name in (string[])["sort-a", "sort-b", "sort-c"])
            await CreateTopicAsync(name);
        await ProduceAsync("sort-b", new { value = new string('x', 500_000) });
        await ProduceAsync("sort-a", new { value = new string('x', 50_000) });
        await PostAsync("queues/sorters/receive", new { topic = "sort-c" });
        ILocator names = Rows.Locator("td:first-child a");

        await OpenAsync("/topics");
        await Field("Search topics").FillAsync("sort-");
        await Expect(names).ToHaveTextAsync(["sort-a", "sort-b", "sort-c"]);
        await Button("Size on disk").ClickAsync();
        await Expect(names).ToHaveTextAsync(["sort-b", "sort-a", "sort-c"]);
        await Button("Size on disk").ClickAsync();
        await Expect(names).ToHaveTextAsync(["sort-c", "sort-a", "sort-b"]);
        await Expect(Page.Locator("th[aria-sort=ascending]")).ToHaveTextAsync("Size on disk");

        await Button("Records in/s").ClickAsync();
        await UntilAsync(async () =>
        {
            await ProduceAsync("sort-a", new { value = 1 });
            return await names.First.InnerTextAsync() == "sort-a";
        });
        await ScreenshotAsync("topics-sorted");

        await Button("Consumers").ClickAsync();
        await Expect(names.First).ToHaveTextAsync("sort-c");
        await Link("1").ClickAsync();
        await Expect(Rows.Locator("td")).ToHaveTextAsync(["sorters", "Queue", "0"]);
        await ScreenshotAsync("consumers");
    }

    [Fact]
    public async Task Ten_thousand_partitions_are_paged_searched_and_read()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);

        // On a busy machine, creating this many logs takes longer than the default request timeout.
        await using var client = await BrokerClient.ConnectAsync(
            cluster.ClientOptions with { RequestTimeout = TimeSpan.FromMinutes(5) }, Token);
        await client.Admin.CreateTopicAsync("wide", new TopicSettings { Partitions = 10_000 }, Token);
        await using var producer = client.CreateProducer();
        await producer.SendAsync(new() { Topic = "wide", Partition = 9876, Value = "far"u8.ToArray() }, Token);
        await using var server = await ServeAsync(cluster);

        foreach (string route in (string[])["/topics/wide/partitions", "/raft"])
        {
            await OpenAsync(route);
            await Expect(Main).ToContainTextAsync("1–50 of 10,000");
            await Button("Next").ClickAsync();
            await Expect(Link("wide-50")).ToBeVisibleAsync();
            Assert.InRange(await Page.Locator("*").CountAsync(), 1, 2000);
        }

        await Field("Search partitions").FillAsync("wide-9876");
        await Link("wide-9876").ClickAsync();
        await Expect(Figure("High watermark")).ToHaveTextAsync("1");
        await Link("Browse messages").ClickAsync();
        await Expect(Records).ToHaveTextAsync(["far"]);
        await Link("Overview").ClickAsync();
        await Expect(Rows).ToContainTextAsync("10,000");
        await Expect(Field("Health")).ToBeVisibleAsync();
    }
}
