using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class QueueTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    private ILocator Alert => Dialog.GetByRole(AriaRole.Alert);

    [Fact]
    public async Task Jobs_are_sent_viewed_without_being_taken_and_purged()
    {
        Dictionary<string, int> configs = new() { ["share.record.lock.duration.ms"] = 600_000 };
        await PostAsync("queues", new { name = "prints", partitions = 1, configs });
        await OpenAsync("/queues/prints/jobs");
        await Expect(Main).ToContainTextAsync("No jobs");
        await Button("Send job").ClickAsync();
        foreach (string label in (string[])["Key", "Value", "Group id"])
            await Field(label).FillAsync(Markup);
        await Field("Headers, one per line").FillAsync("paper=A4");
        await Field("Priority").FillAsync("7");
        await Field("TTL").FillAsync("1.5h");
        await Field("Delay").FillAsync("soon");
        await Button("Send").ClickAsync();
        await Expect(Alert).ToContainTextAsync("Delay: write \"soon\" as a number");
        await ScreenshotAsync("send-job");
        await Field("Delay").FillAsync("30m");
        await Button("Send").ClickAsync();

        await Expect(Rows.Locator("td")).ToContainTextAsync([Markup, "Due in", Markup, Markup[..16], "7", "0"]);
        await Expect(Page.Locator("b, img[src=x]")).ToHaveCountAsync(0);
        JsonNode sent = (await SendAsync(HttpMethod.Get, "topics/prints/records"))["records"]![0]!;
        Assert.Equal(
            [
                "paper=A4", $"broker-group-id={Markup}", "broker-priority=7", "broker-delay-ms=1800000",
                "broker-ttl-ms=5400000",
            ],
            sent["headers"]!.AsArray().Select(header => $"{header!["key"]}={header["value"]}"));

        await ProduceAsync("prints", Enumerable.Range(1, 59).Select(number => new { value = $"page {number}" }));
        await Expect(Rows).ToHaveCountAsync(50);
        JsonNode taken = (await PostAsync("queues/prints/receive", new { waitMs = 30_000 }))["records"]![0]!;
        Assert.Equal(("page 1", 1), ($"{taken["value"]}", (int)taken["deliveryCount"]!));
        await Expect(Rows.Nth(1)).ToContainTextAsync("In flight");
        await ScreenshotAsync("jobs");
        await Button("Next").ClickAsync();
        await Records.GetByText("page 59").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("offset 59");
        await Button("Close").ClickAsync();
        await Button("Previous").ClickAsync();

        await Button("Purge jobs").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("This discards data: 59 jobs");
        await Expect(Button("Purge")).ToBeDisabledAsync();
        await Field("Type its name to confirm").FillAsync("prints");
        await ScreenshotAsync("purge-queue");
        await Button("Purge").ClickAsync();
        await Expect(Page.GetByText("Purged 59 jobs")).ToBeVisibleAsync();
        await Expect(Records).ToHaveTextAsync(["page 1"]);
    }

    [Fact]
    public async Task A_transient_queue_is_listed_and_its_jobs_are_viewed_and_purged()
    {
        await using BrokerClient client = BrokerClient.Create(Fixture.ClientOptions);
        await client.Exchanges.DeclareQueueAsync(new("fleeting", Durable: false, AutoDelete: true), token: Token);
        await client.Exchanges.PublishAsync(new("", "fleeting") { Payload = "hello"u8.ToArray() }, false, Token);

        await OpenAsync("/queues?search=fleeting");
        await Expect(Rows).ToContainTextAsync("(transient)");
        await Link("fleeting").ClickAsync();
        await Expect(Figure("Backlog")).ToHaveTextAsync("1");
        await Expect(Figure("Pending dead letters")).ToHaveTextAsync("0");
        await Expect(Records).ToHaveTextAsync(["hello"]);
        await Button("Purge jobs").ClickAsync();
        await Field("Type its name to confirm").FillAsync("fleeting");
        await Button("Purge").ClickAsync();
        await Expect(Main).ToContainTextAsync("No jobs");
        await client.Exchanges.DeleteQueueAsync("fleeting", force: true, token: Token);
    }

    [Fact]
    public async Task Policies_are_set_at_creation_and_an_edit_changes_only_its_own()
    {
        await OpenAsync("/queues");
        await Button("Create queue").ClickAsync();
        await Field("Name").FillAsync("alerts");
        await Field("Length limit per partition").FillAsync("1000");
        await Field("At the length limit").SelectOptionAsync("drop-oldest");
        await Field("Job TTL").FillAsync("90m");
        await Field("Delete when unused for").FillAsync("7d");
        await Field("Single active consumer").SelectOptionAsync("true");
        await Expect(Dialog).ToContainTextAsync("even if it still has jobs");
        await ScreenshotAsync("create-queue-policies");
        await Button("Create").ClickAsync();
        await Link("Policies").ClickAsync();
        ILocator values = Rows.Locator("td:nth-child(2)");
        await Expect(values).ToHaveTextAsync(
            ["1,000", "Drop the oldest", "90m", "7d", "On", "30m for AMQP 0-9-1", "Off"]);
        await ScreenshotAsync("policies");

        await Button("Edit policies").ClickAsync();
        await SendAsync(HttpMethod.Patch, "queues/alerts", new { ttlMs = 1500 });
        await Field("Length limit per partition").FillAsync("");
        await Field("Consumer timeout").FillAsync("5m");
        await Field("Overtake retries").SelectOptionAsync("true");
        await Field("Delete when unused for").FillAsync("5ms");
        await Button("Save").ClickAsync();
        await Expect(Alert).ToContainTextAsync("1000");
        await ScreenshotAsync("edit-policies");
        await Field("Delete when unused for").FillAsync("");
        await Button("Save").ClickAsync();
        await Expect(values).ToHaveTextAsync(["Off", "Drop the oldest", "1500ms", "Off", "On", "5m", "On"]);
    }

    [Theory]
    [InlineData("turns", false, "Active", "stand by")]
    [InlineData("solos", true, "Exclusive", "are refused")]
    public async Task The_active_consumer_is_named(string name, bool exclusive, string badge, string others)
    {
        await PostAsync("queues", new { name, partitions = 1, singleActiveConsumer = !exclusive });
        await OpenAsync($"/queues/{name}");
        ILocator row = Main.Locator($".row:has(> .badge:text-is('{badge}'))");
        await UntilAsync(async () =>
        {
            await PostAsync($"queues/{name}/receive", new { consumer = "first", exclusive });
            return await row.CountAsync() == 1;
        });
        await Expect(row).ToContainTextAsync($"at 127.0.0.1. Other consumers {others}.");
        await ScreenshotAsync($"consumer-{badge}");
    }

    [Fact]
    public async Task Rates_are_charted_and_each_tab_fits_a_narrow_window()
    {
        await PostAsync("queues", new { name = "crops", partitions = 3 });
        await OpenAsync("/queues/crops");
        ILocator rates = Field("Jobs per second").Locator(".legend strong");
        await Expect(rates).ToHaveTextAsync(["0", "0", "0"]);
        await UntilAsync(async () =>
        {
            await ProduceAsync("crops", Enumerable.Range(0, 9).Select(value => new { value, partition = value % 3 }));
            JsonNode received = await PostAsync("queues/crops/receive", new { limit = 3, waitMs = 30_000 });
            string[] receipts = [$"{received["records"]![0]!["receipt"]}"];
            await PostAsync("queues/crops/acknowledge", new { receipts });
            return (await rates.AllInnerTextsAsync()).All(text => text is not ("0" or "–"));
        });
        await ScreenshotAsync("queue-rates");

        await Page.SetViewportSizeAsync(375, 800);
        foreach (string tab in (string[])["Jobs", "Policies", "Backlog"])
        {
            await Link(tab).ClickAsync();
            await Expect(Rows.First).ToBeVisibleAsync();
            await Rows.First.ScrollIntoViewIfNeededAsync();
            await ScreenshotAsync($"narrow-{tab}");
            Assert.Equal(0, await Page.Locator("html").EvaluateAsync<int>("e => e.scrollWidth - e.clientWidth"));
        }

        await Button("Send job").ClickAsync();
        await ScreenshotAsync("narrow-send-job");
        Assert.Equal(0, await Dialog.EvaluateAsync<int>("e => e.scrollWidth - e.clientWidth"));
    }

    [Fact]
    public async Task Missing_permissions_disable_actions_and_are_named()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.Queues.CreateAsync("wages", token: Token);
        await admin.Users.SetPasswordAsync("clerk", "clerk-password", token: Token);
        await GrantAsync(AclOperation.Describe, AclResourceType.Group);
        await using var server = await ServeAsync(cluster);

        await OpenAsync("/queues/wages");
        await SignInAsync("clerk", "clerk-password");
        await Expect(Button("Send job")).ToHaveAttributeAsync("title", "Requires the Write permission");
        foreach (string name in (string[])["Send job", "Purge jobs", "Release stalled jobs"])
            await Expect(Button(name)).ToBeDisabledAsync();
        await ScreenshotAsync("queue-denied");
        await Link("Policies").ClickAsync();
        await Expect(Main).ToContainTextAsync("Requires the DescribeConfigs permission");
        await Link("Jobs").ClickAsync();
        await Expect(Main.GetByRole(AriaRole.Alert).Last).ToContainTextAsync("Read permission on Topic:wages");

        // The group's permissions do not open its topic.
        await GrantAsync(AclOperation.All, AclResourceType.Group);
        await Button("Purge jobs").ClickAsync();
        await Field("Type its name to confirm").FillAsync("wages");
        await Expect(Alert).ToContainTextAsync("Describe permission on Topic:wages");
        await Expect(Button("Purge")).ToBeDisabledAsync();
        await ScreenshotAsync("purge-denied");

        Task GrantAsync(AclOperation operation, AclResourceType type) =>
            admin.Acls.CreateAsync([new("User:clerk", operation, type, "wages")], Token);
    }
}
