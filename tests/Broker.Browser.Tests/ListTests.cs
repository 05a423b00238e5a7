using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class ListTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task The_criteria_and_order_of_the_message_browser_survive_a_reload()
    {
        await CreateTopicAsync("linked");
        await ProduceAsync("linked", new { value = "a & b" }, new { value = "c" }, new { value = "longer a & b" });
        await OpenAsync("/topics/linked");
        await Field("Start from").SelectOptionAsync("time");
        await Field("Local time").FillAsync("2020-01-01T09:00");
        await Field("Filter").FillAsync("a & b");
        await Button("Search").ClickAsync();
        await Expect(Records).ToHaveTextAsync(["a & b", "longer a & b"]);
        await Button("Size").ClickAsync();
        await Expect(Records).ToHaveTextAsync(["longer a & b", "a & b"]);

        await Page.ReloadAsync();

        await Expect(Records).ToHaveTextAsync(["longer a & b", "a & b"]);
        await Expect(Field("Filter")).ToHaveValueAsync("a & b");
        Assert.Contains("time=2020-01-01T00%3A00", Page.Url);
    }

    private ILocator Names => Rows.Locator("td:first-child a");

    private ILocator Sorted => Main.Locator("th[aria-sort]");

    [Fact]
    public async Task A_declared_queue_is_listed_under_its_name_with_its_counts_and_bindings()
    {
        const string Name = $"billing:new?{Markup}";
        await PostAsync("vhosts", new { name = "shop" });
        await PostAsync("declared-queues", new { name = Name, virtualHost = "shop" });
        object binding = new { source = "amq.topic", destination = Name, routingKey = "order.#", virtualHost = "shop" };
        await PostAsync("bindings", binding);
        JsonNode declared = await SendAsync(HttpMethod.Get, "declared-queues?virtualHost=shop");
        string topic = $"{declared["items"]![0]!["topic"]}";
        await ProduceAsync(topic, Enumerable.Range(0, 4).Select(value => new { value }));
        await PostAsync($"queues/{topic}/receive", new { limit = 1, waitMs = 30_000 });

        await OpenAsync("/queues");
        await Field("Search queues").FillAsync("billing:new?");
        await Expect(Rows.Locator("td:nth-child(-n+4)")).ToHaveTextAsync([Name, "shop", "3", "1"]);
        await Expect(Rows.Locator("td:nth-child(6)")).ToHaveTextAsync("1");
        await Link(Name).ClickAsync();
        await Expect(Main.Locator("h1")).ToHaveTextAsync(Name);
        await Link("Bindings").ClickAsync();
        await Expect(Rows.Locator("td")).ToHaveTextAsync(["amq.topic", "shop", "order.#", ""]);
        await Expect(Page.Locator("b, img[src=x]")).ToHaveCountAsync(0);
        await ScreenshotsAsync("queue-bindings");

        await SendAsync(HttpMethod.Delete, $"declared-queues/{Uri.EscapeDataString(Name)}?virtualHost=shop&force=true");
        await SendAsync(HttpMethod.Delete, "vhosts/shop");
    }

    [Fact]
    public async Task Queues_sort_by_their_counts_and_the_URL_keeps_the_search_and_the_order()
    {
        foreach ((string name, int jobs) in new[] { ("rank-a", 2), ("rank-b", 10), ("rank-c", 3) })
        {
            await PostAsync("queues", new { name, partitions = 1 });
            await ProduceAsync(name, Enumerable.Range(0, jobs).Select(value => new { value }));
        }

        JsonNode received = await PostAsync("queues/rank-a/receive", new { limit = 1, waitMs = 30_000 });
        string[] receipts = [$"{received["records"]![0]!["receipt"]}"];
        await PostAsync("queues/rank-a/acknowledge", new { receipts, outcome = "reject" });

        await OpenAsync("/queues");
        await Field("Search queues").PressSequentiallyAsync("rank-");
        await Expect(Names).ToHaveTextAsync(["rank-a", "rank-b", "rank-c"]);
        await Expect(Field("Search queues")).ToBeFocusedAsync();
        await Button("Dead letters").ClickAsync();
        await Expect(Rows.Locator("td:nth-child(5)")).ToHaveTextAsync(["1", "0", "0"]);
        await Button("Ready").ClickAsync();
        await ExpectOrderAsync();
        await Expect(Button("Ready")).ToBeFocusedAsync();
        Assert.Equal($"{Address}#/queues?search=rank-&sort=ready&descending=true", Page.Url);
        await ScreenshotsAsync("queues-sorted");

        await Page.ReloadAsync();
        await ExpectOrderAsync();
        await Link("rank-b").ClickAsync();
        await Expect(Figure("Backlog")).ToHaveTextAsync("10");
        await Page.GoBackAsync();
        await ExpectOrderAsync();
        await Link("Queues").ClickAsync();
        await Expect(Field("Search queues")).ToHaveValueAsync("");
        await Expect(Sorted).ToHaveTextAsync("Name");

        async Task ExpectOrderAsync()
        {
            await Expect(Names).ToHaveTextAsync(["rank-b", "rank-c", "rank-a"]);
            await Expect(Sorted).ToHaveTextAsync("Ready");
            await Expect(Field("Search queues")).ToHaveValueAsync("rank-");
        }
    }

    [Fact]
    public async Task Groups_sort_by_lag_across_pages()
    {
        await CreateTopicAsync("clicks");
        await ProduceAsync("clicks", Enumerable.Range(0, 60).Select(value => new { value }));
        await using var client = BrokerClient.Create(Fixture.ClientOptions);
        string[] groups = [.. Enumerable.Range(0, 60).Select(index => $"lag & ä?{index * 7 % 60}")];
        await Task.WhenAll(groups.Select((group, offset) =>
            client.Groups.ResetAsync(group, [new(new("clicks", 0), null, new(offset))], Token)));

        await OpenAsync($"/groups?search={Uri.EscapeDataString("lag & ä?")}");
        await Button("Lag").ClickAsync();
        await Expect(Names).ToHaveTextAsync(groups[..50]);
        await Button("Next").ClickAsync();
        await Expect(Names).ToHaveTextAsync(groups[50..]);
        await Button("Lag").ClickAsync();
        await Expect(Names.First).ToHaveTextAsync(groups[^1]);
        await ScreenshotsAsync("groups-sorted");
        await Task.WhenAll(groups.Select(group => client.Groups.DeleteAsync(group, Token)));
    }

    [Fact]
    public async Task The_broker_accepts_every_column_that_offers_to_sort()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await admin.Exchanges.DeclareQueueAsync(new("all"), token: Token);
        await admin.Exchanges.BindAsync(new("amq.direct", "all"), token: Token);
        Dictionary<string, JsonElement> policy = new() { ["max-length"] = JsonElement.Parse("5") };
        await admin.Exchanges.ChangePoliciesAsync(new([new("all", "^none$", policy)], []), Token);
        await cluster.CreateTopicAsync("every", 2, Token);
        await admin.Groups.ResetAsync("every", [new(new("every", 0), null, new(0))], Token);
        Dictionary<string, double?> quota = new() { ["producer_byte_rate"] = 1e9 };
        await admin.Quotas.AlterAsync(new("root"), quota, Token);
        await admin.Teams.SetAsync(new("every"), Token);
        await admin.Protections.AddAsync(new("every"), token: Token);
        await admin.Users.SetPasswordAsync("root", "root-password", token: Token);
        await admin.Acls.CreateAsync(
            [
                new("User:root", AclOperation.All, AclResourceType.Cluster, "kafka-cluster"),
                new("User:root", AclOperation.All, AclResourceType.Topic, "*"),
                new("User:root", AclOperation.All, AclResourceType.Topic, "exchange:amq.direct"),
                new("User:root", AclOperation.All, AclResourceType.Group, "*"),
            ],
            Token);
        await using var server = await ServeAsync(cluster);
        await OpenAsync("/topics");
        await SignInAsync("root", "root-password");
        await Expect(Rows.First).ToBeVisibleAsync();

        string[] routes =
        [
            "topics", "topics/every/partitions", "topics/every/consumers", "groups", "groups/every", "queues",
            "queues/all/bindings", "exchanges/exchanges?builtIn=true", "exchanges/bindings",
            "exchanges/declared-queues", "exchanges/policies", "exchanges/vhosts", "access/users", "access/acls",
            "access/quotas", "access/teams", "access/protections",
        ];
        ConcurrentQueue<IResponse> responses = [];
        Page.Response += (_, response) => responses.Enqueue(response);
        foreach (string route in routes)
        {
            await OpenAsync($"/{route}");
            await Page.ReloadAsync();
            await Expect(Rows.First).ToBeVisibleAsync();
            IReadOnlyList<ILocator> titles = await Main.Locator("button.sort").AllAsync();
            Assert.NotEmpty(titles);
            foreach (ILocator title in titles)
            {
                responses.Clear();
                await title.DispatchEventAsync("click");
                string sort = await Page.EvaluateAsync<string>("location.hash.match(/sort=[^&]+/)[0] + '&'");
                await UntilAsync(() => Task.FromResult(responses.Any(IsSorted)));
                Assert.All(responses.Where(IsSorted), each => Assert.Equal((each.Url, 200), (each.Url, each.Status)));

                bool IsSorted(IResponse each) => each.Url.Contains(sort, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task A_loaded_table_sorts_in_the_browser()
    {
        await PostAsync("queues", new { name = "spread", partitions = 3 });
        await ProduceAsync(
            "spread", Enumerable.Range(0, 12).Select(n => new { value = n, partition = n < 10 ? 1 : 2 }));
        ILocator partitions = Rows.Locator("td:nth-child(2)");

        await OpenAsync("/queues/spread");
        await Button("Backlog").ClickAsync();
        await Expect(partitions).ToHaveTextAsync(["1", "2", "0"]);
        await Page.ReloadAsync();
        await Expect(partitions).ToHaveTextAsync(["1", "2", "0"]);
        await Button("Backlog").ClickAsync();
        await Expect(partitions).ToHaveTextAsync(["0", "2", "1"]);
    }

    [Fact]
    public async Task The_offsets_of_one_topic_are_deleted_after_a_dry_run_and_a_config_is_changed()
    {
        const string Group = "audit/eu 100% #1?";
        await using var client = BrokerClient.Create(Fixture.ClientOptions);
        foreach (string topic in (string[])["abandoned", "followed"])
        {
            await CreateTopicAsync(topic);
            await ProduceAsync(topic, Enumerable.Range(0, 5).Select(value => new { value }));
            await client.Groups.ResetAsync(Group, [new(new(topic, 0), null, new(2))], Token);
        }

        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = Group });
        consumer.Subscribe("followed");
        await using var records = consumer.ReadAsync(Token).GetAsyncEnumerator(Token);
        Assert.True(await records.MoveNextAsync());

        await OpenAsync($"/groups/{Uri.EscapeDataString(Group)}");
        await Button("Delete offsets").ClickAsync();
        await Field("Topic").FillAsync("followed");
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("subscribed to 'followed'");
        await Field("Topic").FillAsync("abandoned");
        await Expect(Dialog.Locator("td")).ToHaveTextAsync(["0", "2", "3"]);
        Assert.Equal(2, (await client.Groups.ListOffsetsAsync(Group, Token)).Count);
        await ScreenshotsAsync("delete-offsets");
        await Discard.CheckAsync();
        await Button("Delete").ClickAsync();
        await Expect(Names).ToHaveTextAsync(["followed"]);

        await Link("Configuration").ClickAsync();
        await Button("Edit consumer.session.timeout.ms").ClickAsync();
        await Field("Value").FillAsync("50000");
        await Button("Save").ClickAsync();
        await Expect(Rows.Filter(new() { HasText = "Overridden" })).ToContainTextAsync("50000");
        await ScreenshotsAsync("group-configuration");
    }

    [Fact]
    public async Task A_user_with_few_rights_sees_no_hidden_names_or_counts()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        foreach (string name in (string[])["mine:new", "theirs:new"])
        {
            await admin.Exchanges.DeclareQueueAsync(new(name), token: Token);
            await admin.Exchanges.BindAsync(new("amq.direct", name), token: Token);
        }

        await cluster.CreateTopicAsync("salaries", 1, Token);
        await using (Producer producer = admin.CreateProducer())
            await producer.SendAsync(new() { Topic = "salaries", Value = "1"u8.ToArray() }, Token);
        foreach (string group in (string[])["mine", "theirs"])
            await admin.Groups.ResetAsync(group, [new(new("salaries", 0), null, new(0))], Token);
        await admin.Users.SetPasswordAsync("clerk", "clerk-password", token: Token);
        const AclPatternType Prefixed = AclPatternType.Prefixed;
        await admin.Acls.CreateAsync(
            [
                new("User:clerk", AclOperation.Describe, AclResourceType.Cluster, "kafka-cluster"),
                new("User:clerk", AclOperation.Describe, AclResourceType.Group, "mine") { PatternType = Prefixed },
                new("User:clerk", AclOperation.Describe, AclResourceType.Topic, "mine") { PatternType = Prefixed },
            ],
            Token);
        await using var server = await ServeAsync(cluster);

        await OpenAsync("/queues?sort=ready&descending=true");
        await SignInAsync("clerk", "clerk-password");
        await Expect(Rows.Locator("td:nth-child(2), td:nth-child(3), td:nth-child(6)"))
            .ToHaveTextAsync(["/", "0", "0", "–", "–", "–"]);
        await Expect(Main).Not.ToContainTextAsync("theirs:new");
        await Link("mine:new").ClickAsync();
        await Link("Bindings").ClickAsync();
        await Expect(Main).ToContainTextAsync("No bindings");

        await OpenAsync("/groups");
        await Expect(Rows.Locator(".number")).ToHaveTextAsync(["0", "0", "–", "–"]);
        await Link("mine").ClickAsync();
        await Expect(Button("Delete offsets")).ToBeDisabledAsync();
    }

    /// <summary>Also checks that the page fits a narrow window.</summary>
    private async Task ScreenshotsAsync(string name)
    {
        await ScreenshotAsync(name);
        await Page.SetViewportSizeAsync(375, 800);
        await ScreenshotAsync($"narrow-{name}");
        Assert.Equal(0, await Page.Locator("html").EvaluateAsync<int>("e => e.scrollWidth - e.clientWidth"));
        await Page.SetViewportSizeAsync(1440, 900);
    }
}
