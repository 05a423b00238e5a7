using Broker.Client;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class GroupTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task A_group_shows_members_and_lag_and_is_reset_after_a_preview()
    {
        const string Group = "billing/eu 100% <b>#1?";
        await CreateTopicAsync("charges");
        await ProduceAsync("charges", Enumerable.Range(0, 5).Select(value => new { value }));
        await using var client = BrokerClient.Create(Fixture.ClientOptions with { ClientId = Markup });
        await using (var consumer = client.CreateConsumer<string, string>(new() { GroupId = Group }))
        {
            consumer.Subscribe("charges");
            await using var records = consumer.ReadAsync(Token).GetAsyncEnumerator(Token);
            Assert.True(await records.MoveNextAsync());
            await consumer.CommitAsync(Token);

            await OpenAsync("/groups");
            await Expect(Rows.Filter(new() { Has = Link(Group) }).Locator(".number")).ToHaveTextAsync(["1", "4"]);
            await ScreenshotAsync("groups");
            await Link(Group).ClickAsync();
            await Expect(Figure("Total lag")).ToHaveTextAsync("4");
            await Expect(Figure("Retention left")).ToHaveTextAsync("7 d");
            await Expect(Rows.Locator("td").First).ToHaveTextAsync(Markup);
            await Expect(Page.Locator("b, img[src=x]")).ToHaveCountAsync(0);
            await ProduceAsync("charges", new { value = 5 });
            await Expect(Field("Lag over time").Locator("strong")).ToHaveTextAsync("5");
            await ScreenshotAsync("group");
        }

        await Expect(Main).ToContainTextAsync("No members");
        await Button("Reset offsets").ClickAsync();
        await Field("Reset to").SelectOptionAsync("latest");
        await Expect(Dialog.Locator("td")).ToHaveTextAsync(["0", "1", "6"]);
        Assert.Equal(1, (await client.Groups.ListOffsetsAsync(Group, Token)).Single().Value.Value);
        await ScreenshotAsync("reset");
        await Discard.CheckAsync();
        await Button("Apply").ClickAsync();
        await Expect(Figure("Total lag")).ToHaveTextAsync("0");
        await Expect(Figure("Trend")).ToHaveTextAsync("Caught up");

        await Button("Delete group").ClickAsync();
        await Field("Type its name to confirm").FillAsync(Group);
        await Button("Delete").ClickAsync();
        await Field("Search groups").FillAsync("billing");
        await Expect(Main).ToContainTextAsync("No matches");
    }

    [Fact]
    public async Task Lag_from_before_the_page_opened_is_charted_and_outlasts_the_coordinator()
    {
        await CreateTopicAsync("views");
        await ProduceAsync("views", Enumerable.Range(0, 70).Select(value => new { value }));
        await using var client = BrokerClient.Create(Fixture.ClientOptions);
        await client.Groups.ResetAsync("counter", [new(new("views", 0), null, new(0))], Token);
        await UntilSampledAsync(70);
        await PostAsync($"dev/brokers/{(await SendAsync(HttpMethod.Get, "groups/counter"))["coordinator"]}/kill");
        await client.Groups.ResetAsync("counter", [new(new("views", 0), null, new(69))], Token);
        await UntilSampledAsync(1);

        await OpenAsync("/groups/counter");
        await Expect(Figure("Total lag")).ToHaveTextAsync("1");
        await Expect(Field("Lag over time").Locator(".y-axis span")).ToHaveTextAsync(["80", "40", "0"]);
        await ScreenshotAsync("lag-history");

        Task UntilSampledAsync(long lag) => UntilAsync(async () =>
            (await SendAsync(HttpMethod.Get, "groups/counter/history"))["points"]!.AsArray()
                .Any(point => (long?)point!["lag"] == lag));
    }

    [Fact]
    public async Task One_dead_letter_is_redriven_and_the_jobs_and_dead_letters_are_purged()
    {
        await PostAsync("queues", new { name = "renders", partitions = 1 });
        await ProduceAsync("renders", new { value = "first" }, new { value = "second" });
        var received = await PostAsync("queues/renders/receive", new { limit = 2, waitMs = 30_000 });
        IEnumerable<string> receipts = received["records"]!.AsArray().Select(each => $"{each!["receipt"]}");
        await PostAsync("queues/renders/acknowledge", new { receipts, outcome = "reject" });
        await UntilAsync(async () =>
            (await SendAsync(HttpMethod.Get, "topics/renders.dlq/records"))["records"]!.AsArray().Count == 2);

        await OpenAsync("/queues/renders/dead-letters");
        await Records.GetByText("second").ClickAsync();
        await ScreenshotAsync("dead-letter");
        await Button("Redrive this record").ClickAsync();
        await ScreenshotAsync("redrive-one");
        await Button("Redrive").ClickAsync();
        await Expect(Figure("Backlog")).ToHaveTextAsync("1");

        foreach (string button in (string[])["Purge jobs", "Purge records"])
        {
            await Button(button).ClickAsync();
            await Field("Type its name to confirm").FillAsync("renders");
            await Button("Purge").ClickAsync();
        }

        await Expect(Figure("Backlog")).ToHaveTextAsync("0");
        await Expect(Main).ToContainTextAsync("No records");
    }

    [Fact]
    public async Task A_queue_is_created_and_its_jobs_are_deleted_only_by_force()
    {
        await OpenAsync("/queues");
        await Button("Create queue").ClickAsync();
        await Field("Name").FillAsync("thumbnails");
        await ScreenshotAsync("create-queue");
        await Button("Create").ClickAsync();
        await Expect(Figure("Dead-letter topic")).ToHaveTextAsync("thumbnails.dlq");
        await ProduceAsync("thumbnails", new { value = 1 });
        await Expect(Figure("Backlog")).ToHaveTextAsync("1");

        await Button("Delete queue").ClickAsync();
        await Field("Type its name to confirm").FillAsync("thumbnails");
        await Button("Delete").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("1 unfinished job");
        await Expect(Dialog).ToContainTextAsync("To delete it anyway, select Force.");
        await ScreenshotAsync("delete-queue");
        await Field("Force: discard unfinished jobs, dead letters and unread records").CheckAsync();
        await Button("Delete").ClickAsync();
        await Field("Search queues").FillAsync("thumbnails");
        await Expect(Main).ToContainTextAsync("No matches");
    }

    [Fact]
    public async Task A_queue_shows_its_backlog_and_dead_letters_and_redrives_them()
    {
        await CreateTopicAsync("mail");
        await CreateTopicAsync("mail-dead");
        await ProduceAsync("mail", new { value = Markup });
        Dictionary<string, string> configs = new() { ["share.auto.offset.reset"] = "earliest" };
        await SendAsync(HttpMethod.Patch, "groups/mailers/configs", new { configs });
        var received = await PostAsync("queues/mailers/receive", new { topic = "mail", waitMs = 30_000 });

        await OpenAsync("/queues");
        await ScreenshotAsync("queues");
        await Link("mailers").ClickAsync();
        await Expect(Figure("Backlog")).ToHaveTextAsync("1");
        await ScreenshotAsync("queue");
        await Link("Configuration").ClickAsync();
        await Button("Edit errors.deadletterqueue.topic.name").ClickAsync();
        await Field("Value").FillAsync("mail-dead");
        await Button("Save").ClickAsync();
        await Expect(Figure("Dead-letter topic")).ToHaveTextAsync("mail-dead");

        string[] receipts = [(string)received["records"]![0]!["receipt"]!];
        await PostAsync("queues/mailers/acknowledge", new { receipts, outcome = "reject" });
        await SendAsync(HttpMethod.Get, "topics/mail-dead/records?waitMs=30000");
        await Link("Dead letters").ClickAsync();
        await Expect(Rows.Locator("td")).ToContainTextAsync([Markup, "mail", "rejected"]);
        await Expect(Figure("Backlog")).ToHaveTextAsync("0");
        await ScreenshotAsync("dead-letters");

        await Button("Redrive dead letters").ClickAsync();
        await Button("Redrive").ClickAsync();
        await Expect(Page.GetByText("1 record redriven, 0 skipped")).ToBeVisibleAsync();
        await Button("Reset offsets").ClickAsync();
        await Button("Apply").ClickAsync();
        await Expect(Page.GetByText("Reset 1 partition")).ToBeVisibleAsync();
        await OpenAsync("/topics/mail");
        await Expect(Records).ToHaveTextAsync([Markup, Markup]);
    }
}
