using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class ExchangeTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task An_exchange_is_created_bound_to_a_queue_and_deleted()
    {
        await OpenAsync("/exchanges/declared-queues");
        await SaveAsync("Declare queue", "x-message-ttl=60000", ("Name", "Shop:Order"));
        await Expect(Rows).ToContainTextAsync("Shop-Order-");
        await ScreenshotAsync("declared-queues");

        await Link("Exchanges").First.ClickAsync();
        await SaveAsync("Create exchange", "", ("Name", Markup));
        await Link(Markup).ClickAsync();
        await SaveAsync("Add binding", "n=9007199254740993", ("Source exchange", Markup), ("Destination", "typo"));
        await Expect(Dialog).ToContainTextAsync("no queue 'typo'");
        await ScreenshotAsync("add-binding");
        await Field("Destination").FillAsync("Shop:Order");
        await Button("Save").ClickAsync();
        await Expect(Rows).ToContainTextAsync("n=9007199254740993");
        await ScreenshotAsync("bindings");

        await Button($"Delete binding of {Markup} to Shop:Order").ClickAsync();
        await Discard.CheckAsync();
        await Button("Delete").ClickAsync();
        await Expect(Rows).ToHaveCountAsync(0);
        foreach ((string tab, string name) in new[] { ("exchanges", Markup), ("declared-queues", "Shop:Order") })
        {
            await OpenAsync($"/exchanges/{tab}");
            await Button($"Delete {name}").ClickAsync();
            await Field("Type its name to confirm").FillAsync(name);
            await Button("Delete").ClickAsync();
            await Expect(Rows).ToHaveCountAsync(0);
        }
    }

    [Fact]
    public async Task A_policy_that_discards_messages_needs_consent_and_shows_on_its_queue()
    {
        await OpenAsync("/exchanges/declared-queues");
        await SaveAsync("Declare queue", "", ("Name", "limited"));
        await Link("Policies").ClickAsync();
        await Button("Set policy").ClickAsync();
        await Field("Name").FillAsync("short");
        await Field("Pattern").FillAsync("^limited$");
        await Field("Settings, one name=value per line").FillAsync("max-length=5");
        await Expect(Dialog).ToContainTextAsync("the oldest messages beyond 5 are dropped");
        await ScreenshotAsync("set-policy");
        await Discard.CheckAsync();
        await Button("Save").ClickAsync();
        await Expect(Rows).ToContainTextAsync("max-length=5");

        await Link("Declared queues").ClickAsync();
        await Expect(Rows).ToContainTextAsync("max-length=5 from policy short");
        foreach ((string tab, string name) in new[] { ("policies", "short"), ("declared-queues", "limited") })
        {
            await OpenAsync($"/exchanges/{tab}");
            await Button($"Delete {name}").ClickAsync();
            await Field("Type its name to confirm").FillAsync(name);
            await Button("Delete").ClickAsync();
            await Expect(Rows).ToHaveCountAsync(0);
        }
    }

    [Fact]
    public async Task Every_deletion_shows_the_dry_run_of_the_broker()
    {
        const string Host = "reviewed";
        await PostAsync("vhosts", new { name = Host });
        await PostAsync("exchanges", new
        {
            name = "later",
            type = "x-delayed-message",
            virtualHost = Host,
            arguments = new JsonObject { ["x-delayed-type"] = "fanout" },
        });
        await SetPolicyAsync("hidden", 0, new() { ["message-ttl"] = 5000 });
        await SetPolicyAsync("hiding", 1, new() { ["dead-letter-exchange"] = "amq.fanout" });
        foreach (string name in (string[])["work", "parked"])
            await PostAsync("declared-queues", new { name, virtualHost = Host });
        await PostAsync("bindings", new { source = "amq.fanout", destination = "parked", virtualHost = Host });

        await ExpectReviewAsync("exchanges", "later", "This discards data");
        await ExpectReviewAsync("bindings", "binding of amq.fanout to parked", "This discards data");
        await ExpectReviewAsync("policies", "hiding", "This discards data");
        await SendAsync(HttpMethod.Put, $"protections/{Host}.?prefixed=true");
        await ExpectReviewAsync("policies", "hiding", "is protected");
        await ExpectReviewAsync("declared-queues", "work", "is protected");
        await ExpectReviewAsync("vhosts", Host, "is protected");
        foreach (string page in (string[])["topics", "queues"])
        {
            await OpenAsync($"/{page}/{Host}.work");
            await Expect(Main).ToContainTextAsync($"Protectedby the prefix '{Host}.'");
            await ScreenshotAsync($"protected-{page}");
        }

        await SendAsync(HttpMethod.Delete, $"protections/{Host}.?prefixed=true");
        foreach (string each in (string[])["declared-queues/work", "declared-queues/parked", "exchanges/later"])
            await SendAsync(HttpMethod.Delete, $"{each}?virtualHost={Host}&force=true");
        await SendAsync(HttpMethod.Delete, $"vhosts/{Host}");

        Task SetPolicyAsync(string name, int priority, JsonObject definition) =>
            PostAsync("policies", new { name, pattern = "^work", definition, priority, virtualHost = Host });
    }

    private async Task ExpectReviewAsync(string tab, string name, string text)
    {
        await OpenAsync($"/exchanges/{tab}");
        await Button($"Delete {name}").ClickAsync();
        await Expect(Dialog).ToContainTextAsync(text);
        await ScreenshotAsync($"delete-{tab}");
        await Button("Cancel").ClickAsync();
    }

    private async Task SaveAsync(string form, string arguments, params (string Label, string Text)[] fields)
    {
        await Button(form).ClickAsync();
        foreach ((string label, string text) in fields.Append(("Arguments, one name=value per line", arguments)))
            await Field(label).FillAsync(text);
        await Button("Save").ClickAsync();
    }
}
