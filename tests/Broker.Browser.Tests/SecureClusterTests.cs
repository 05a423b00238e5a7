using System.Text.Json.Nodes;
using Broker.Client;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

/// <summary>The console announces each loss and each gap, to a user with ACLs on separate processes with TLS.</summary>
[Trait("Tier", "Full")]
public sealed class SecureClusterTests(ConsoleFixture fixture, SecureCluster cluster)
    : ConsoleTest(fixture), IClassFixture<SecureCluster>
{
    protected override (HttpClient Client, string Address) Api => (cluster.Client, cluster.AddressOf(1));

    private ILocator Alert => Dialog.GetByRole(AriaRole.Alert);

    [Fact]
    public async Task A_shorter_retention_is_saved_only_after_its_warning()
    {
        await BeginAsync();
        await CreateTopicAsync("shop.kept");
        await OpenAsync("/topics/shop.kept/configuration");
        await Button("Edit retention.ms").ClickAsync();
        await Expect(Button("Save")).ToBeEnabledAsync();

        // Enter before the dry run has returned, after a corrected value, and after a failed dry run.
        await EnterAsync("1");
        await Expect(Dialog).ToContainTextAsync("This discards data");
        await Field("Value").FillAsync("soon");
        await Button("Save").ClickAsync();
        await Expect(Alert).ToContainTextAsync("soon");
        await EnterAsync("2");
        await Discard.CheckAsync();
        await Page.RouteAsync("**/dry-run", route => route.AbortAsync());
        await EnterAsync("3");
        await Expect(Alert).ToContainTextAsync("did not respond");
        await Field("Value").PressAsync("Enter");
        await Page.UnrouteAsync("**/dry-run");
        await Button("Check again").ClickAsync();
        await Expect(Discard).Not.ToBeCheckedAsync();
        await Field("Value").PressAsync("Enter");
        await ScreenshotAsync("discards");
        Assert.False((bool)(await RetentionAsync())["isOverridden"]!);

        await Discard.CheckAsync();
        await Field("Value").PressAsync("Enter");
        await Expect(Dialog).ToHaveCountAsync(0);
        Assert.Equal("3", $"{(await RetentionAsync())["value"]}");

        async Task EnterAsync(string value)
        {
            await Field("Value").FillAsync(value);
            await Field("Value").PressAsync("Enter");
        }

        async Task<JsonNode> RetentionAsync() => (await GetAsync("topics/shop.kept/configs"))["configs"]!.AsArray()
            .Single(each => $"{each!["name"]}" == "retention.ms")!;
    }

    [Fact]
    public async Task A_queue_policy_that_discards_jobs_needs_consent_and_dialogs_use_the_declared_name()
    {
        const string Name = "shop:Order";
        await BeginAsync();
        await PostAsync("declared-queues", new { name = Name });
        await OpenAsync("/queues?search=Order");
        await Link(Name).ClickAsync();
        await Link("Policies").ClickAsync();
        await Button("Edit policies").ClickAsync();
        await Expect(Dialog.Locator("h2")).ToHaveTextAsync($"Edit the policies of {Name}");
        await Field("Job TTL").FillAsync("1s");
        await Field("Job TTL").PressAsync("Enter");
        await Expect(Dialog).ToContainTextAsync("This discards data");
        await Field("Job TTL").FillAsync("");
        await Field("At the length limit").SelectOptionAsync("drop-oldest");
        await Field("Length limit per partition").FillAsync("5");
        await Expect(Dialog).ToContainTextAsync("beyond 5");
        await Expect(Button("Save")).ToBeDisabledAsync();
        await Discard.CheckAsync();
        await Button("Save").ClickAsync();
        await Expect(Rows.Locator("td:nth-child(2)")).ToContainTextAsync(["5", "Drop the oldest", "Off"]);

        foreach (string button in (string[])["Send job", "Reset offsets", "Purge jobs", "Delete queue"])
        {
            await Page.Keyboard.PressAsync("Escape");
            await Button(button).ClickAsync();
            await Expect(Dialog.Locator("h2")).ToContainTextAsync(Name);
        }

        await Field("Type its name to confirm").FillAsync($"{Name} ");
        await Button("Delete").ClickAsync();
        await Expect(Button("Create queue")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_reset_applies_the_offsets_that_it_has_shown()
    {
        await BeginAsync();
        await CreateTopicAsync("shop.resets");
        await ProduceAsync("shop.resets", new { value = 0 }, new { value = 1 });
        await CommitAsync("shop.resetters", "shop.resets");
        await OpenAsync("/groups/shop.resetters");
        await Expect(Link("shop.resets")).ToBeVisibleAsync();
        await Button("Reset offsets").ClickAsync();
        await Field("Reset to").SelectOptionAsync("latest");
        await Expect(Dialog).ToContainTextAsync("it skips up to 2 unread records");
        await ProduceAsync("shop.resets", new { value = 2 });
        await Discard.CheckAsync();
        await Button("Apply").ClickAsync();
        await Expect(Dialog).ToHaveCountAsync(0);
        Assert.Equal(2, (int)(await GetAsync("groups/shop.resetters/offsets"))["items"]![0]!["committed"]!);
    }

    [Fact]
    public async Task A_purge_names_its_range_and_deletes_only_that()
    {
        await BeginAsync();
        await CreateTopicAsync("shop.purged", 2);
        await ProduceAsync("shop.purged", Enumerable.Range(0, 6).Select(value => new { value, partition = value / 3 }));
        await OpenAsync("/topics/shop.purged");
        await Records.GetByText("1").ClickAsync();
        await Button("Purge up to here").ClickAsync();
        await ExpectRangeAsync("0 to 1 of partition 0");
        await PurgeAsync();
        await Expect(Records).ToHaveCountAsync(4);

        await Button("Purge records").ClickAsync();
        await Field("Partition").FillAsync("1");
        await ExpectRangeAsync("0 to 2 of partition 1");
        await ProduceAsync("shop.purged", new { value = "later", partition = 1 });
        await PurgeAsync();
        await Expect(Records).ToHaveTextAsync(["later", "2"]);

        Task ExpectRangeAsync(string range) => Expect(Dialog.Locator(".preview p"))
            .ToHaveTextAsync([$"This discards data: the records at offsets {range}"]);

        async Task PurgeAsync()
        {
            await Field("Type its name to confirm").FillAsync("shop.purged");
            await Button("Purge").ClickAsync();
        }
    }

    [Fact]
    public async Task A_topic_with_one_replica_is_refused_or_works()
    {
        await BeginAsync();
        await FillAsync();
        await Expect(Alert).ToContainTextAsync("it would refuse every write, because min.insync.replicas is 2");
        await Expect(Button("Create")).ToBeDisabledAsync();
        await Field("Configuration, one setting per line").FillAsync("min.insync.replicas=1");
        await CreateAndProduceAsync();
        Dictionary<string, string?> configs = new() { ["min.insync.replicas"] = null };
        await SendAsync(HttpMethod.Patch, "topics/shop.single/configs", new { configs });
        await Expect(Main).ToContainTextAsync("Refuses writes");

        Address = Fixture.Address;
        await Page.GotoAsync("about:blank");
        await FillAsync();
        await CreateAndProduceAsync();

        // Other tests kill the brokers of this cluster, and expect leaders for all of its partitions.
        await Button("Delete topic").ClickAsync();
        await Field("Type its name to confirm").FillAsync("shop.single");
        await Button("Delete").ClickAsync();
        await Expect(Button("Create topic")).ToBeVisibleAsync();

        async Task FillAsync()
        {
            await OpenAsync("/topics");
            await Button("Create topic").ClickAsync();
            await Field("Name").FillAsync(" shop.single ");
            await Field("Replication factor").FillAsync("1");
        }

        async Task CreateAndProduceAsync()
        {
            await Button("Create").ClickAsync();
            await Button("Produce record").ClickAsync();
            await Field("Value").FillAsync("written");
            await Button("Produce").ClickAsync();
            await Expect(Records).ToHaveTextAsync(["written"]);
        }
    }

    [Fact]
    public async Task An_outage_shows_what_is_known_as_incomplete()
    {
        await BeginAsync();
        Dictionary<string, int> configs = new() { ["min.insync.replicas"] = 1 };
        await PostAsync("topics", new { name = "shop.spread", partitions = 3, replicationFactor = 1, configs });
        await ProduceAsync("shop.spread", Enumerable.Range(0, 3).Select(value => new { value, partition = value }));
        await CommitAsync("shop.survivors", "shop.spread");
        int lost = (await GetAsync("topics/shop.spread/partitions"))["items"]!.AsArray()
            .Select(each => (int)each!["leader"]!).ToList().IndexOf(3);

        cluster.Kill(3);
        await UntilAsync(async () => (int)(await GetAsync("topics/shop.spread"))["leaderless"]! == 1);
        await OpenAsync("/topics/shop.spread");
        foreach (string start in (string[])["newest", "oldest"])
        {
            await Field("Start from").SelectOptionAsync(start);
            await Expect(Main).ToContainTextAsync($"incomplete: partition {lost} cannot be read now");
            await Expect(Records).ToHaveCountAsync(2);
        }

        await ScreenshotAsync("partition-offline");
        cluster.Kill(2);
        await OpenAsync("/groups");
        await Expect(Main).ToContainTextAsync("may be incomplete: no full report from broker 2, 3");
        await Expect(Main).ToContainTextAsync("None known");
        await Link("Queues").ClickAsync();
        await Expect(Main.Locator("h1")).ToHaveTextAsync("Queues");
        await Expect(Main).ToContainTextAsync("may be incomplete");
    }

    [Fact]
    public async Task The_dead_letters_agree_with_their_counter()
    {
        await BeginAsync();
        await PostAsync("queues", new { name = "shop.mail", partitions = 1 });
        await ProduceAsync("shop.mail", new { value = "a" }, new { value = "b" }, new { value = "c" });
        await RejectAsync(3);
        await OpenAsync("/queues/shop.mail/dead-letters");
        await ExpectAsync("Waiting", "Waiting", "Waiting");
        await Records.GetByText("b").ClickAsync();
        await Button("Redrive this record").ClickAsync();
        await Button("Redrive").ClickAsync();
        await ExpectAsync("Waiting", "Finished", "Waiting");
        await ScreenshotAsync("dead-letter-states");

        await RejectAsync(1);
        await ExpectAsync("Waiting", "Waiting", "Finished", "Waiting");
        await Button("Redrive dead letters").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("It would copy 3 records");
        await Button("Redrive").ClickAsync();
        await Expect(Figure("Dead letters")).ToHaveTextAsync("0");
        await Expect(Rows.GetByText("Waiting")).ToHaveCountAsync(0);

        async Task ExpectAsync(params string[] states)
        {
            await Expect(Rows.Locator(".badge:is(.good, .bad)")).ToHaveTextAsync(states);
            await Expect(Figure("Dead letters")).ToHaveTextAsync($"{states.Count(each => each == "Waiting")}");
        }

        async Task RejectAsync(int jobs)
        {
            for (int i = 0; i < jobs; i++)
            {
                JsonNode received = await PostAsync("queues/shop.mail/receive", new { limit = 1, waitMs = 30_000 });
                string[] receipts = [$"{received["records"]![0]!["receipt"]}"];
                await PostAsync("queues/shop.mail/acknowledge", new { receipts, outcome = "reject" });
                long end = (long)received["records"]![0]!["offset"]! + 1;
                await UntilAsync(async () =>
                    (await GetAsync("topics/shop.mail.dlq/records"))["records"]!.AsArray().Count == end);
            }
        }
    }

    [Fact]
    public async Task An_export_and_a_publish_report_what_happened()
    {
        await BeginAsync();
        await CreateTopicAsync("shop.events");
        await PostAsync("exchanges", new { name = "shop.fanout", type = "fanout" });
        await PostAsync(
            "bindings", new { source = "shop.fanout", destination = "shop.events", destinationType = "topic" });
        await OpenAsync("/exchanges");
        await Button("Publish to shop.fanout").ClickAsync();
        await Field("Headers, one name=value per line").FillAsync("note=a   b");
        await Expect(Dialog).ToContainTextAsync("It would go to 1 destination");
        await Dialog.Locator("button.primary").DblClickAsync();
        await Expect(Page.GetByText("Published to 1 destination")).ToBeVisibleAsync();
        await Expect(Page.GetByText("It would go")).ToHaveCountAsync(0);

        await OpenAsync("/topics/shop.events");
        await Expect(Records).ToHaveCountAsync(1);
        await Records.ClickAsync();
        Assert.Contains("a   b", await Dialog.Locator("tbody").InnerTextAsync());
        await Button("Close").ClickAsync();

        await Field("Fields").FillAsync("total >");
        await Button("Export").ClickAsync();
        foreach (string scope in (string[])["all", "shown"])
        {
            await Dialog.GetByLabel("Records", new() { Exact = true }).SelectOptionAsync(scope);
            await Button("Save file").ClickAsync();
            await Expect(Alert).ToContainTextAsync("Cannot read the field filter");
        }
    }

    [Fact]
    public async Task A_plan_reports_an_edited_file_and_quotes_a_pruned_binding()
    {
        await BeginAsync(SecureCluster.Admin);
        await PostAsync("exchanges", new { name = "plan.in", type = "fanout" });
        await PostAsync("exchanges", new { name = "plan.out", type = "fanout" });
        await PostAsync("bindings", new { source = "plan.in", destination = "plan.out", destinationType = "exchange" });
        string file = Path.GetTempFileName();
        try
        {
            await OpenAsync("/setup/plan");
            await Field("Name prefixes").FillAsync("plan.");
            await Field("Also delete what the file does not list").CheckAsync();
            File.WriteAllText(file, "bindings: []\n");
            File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddYears(50));
            await Field("Setup file").SetInputFilesAsync(file);
            await Button("Show plan").ClickAsync();
            await Expect(Rows).ToContainTextAsync(["'plan.in' to exchange 'plan.out'"]);

            File.AppendAllText(file, "topics: []\n");
            await Button("Show plan").ClickAsync();
            await Expect(Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("has changed or moved since you chose it");
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task A_trace_result_opens_its_record_and_Newest_pages_back_without_gaps()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await BeginAsync();
        await CreateTopicAsync("shop.traced", 2);
        await ProduceAsync("shop.traced", Enumerable.Range(0, 250).Select(value =>
            new { key = $"key-{value}", value, partition = value % 5 == 0 ? 0 : 1, timestamp = now - 1000 + value }));
        await OpenAsync("/trace?value=key-7&topics=shop.traced");
        await Link("shop.traced").ClickAsync();
        await Expect(Dialog.Locator("pre")).ToHaveTextAsync(["key-7", "7"]);
        await Button("Close").ClickAsync();

        string[][] pages = [.. Enumerable.Range(0, 250).Reverse().Select(value => $"{value}").Chunk(100)];
        await OpenAsync("/topics/shop.traced");
        await Expect(Records).ToHaveTextAsync(pages[0]);
        foreach ((string button, int page) in ((string, int)[])[("Older", 1), ("Older", 2), ("Newer", 1)])
        {
            await Button(button).ClickAsync();
            await Expect(Records).ToHaveTextAsync(pages[page]);
            await Expect(Button("Older")).ToHaveCountAsync(page < 2 ? 1 : 0);
        }
    }

    private Task<JsonNode> GetAsync(string route) => SendAsync(HttpMethod.Get, route);

    private async Task BeginAsync(string user = SecureCluster.User)
    {
        await cluster.StartAsync();
        Address = cluster.AddressOf(1);
        await OpenAsync("/topics");
        await SignInAsync(user, SecureCluster.Password);
        await Expect(Button("Sign out")).ToBeVisibleAsync();
    }

    /// <summary>Creates a group at the start of a topic, which the HTTP API cannot.</summary>
    private async Task CommitAsync(string group, string topic)
    {
        await using var client = BrokerClient.Create(cluster.ClientOptions);
        await client.Groups.ResetAsync(group, [new(new(topic, 0), null, new(0))], Token);
    }
}
