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
    public async Task A_policy_that_discards_messages_needs_a_second_click_and_shows_on_its_queue()
    {
        await OpenAsync("/exchanges/declared-queues");
        await SaveAsync("Declare queue", "", ("Name", "limited"));
        await Link("Policies").ClickAsync();
        await Button("Set policy").ClickAsync();
        await Field("Name").FillAsync("short");
        await Field("Pattern").FillAsync("^limited$");
        await Field("Settings, one name=value per line").FillAsync("max-length=5");
        await Button("Save").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("the oldest messages beyond 5 are dropped");
        await ScreenshotAsync("set-policy");
        await Button("Save anyway").ClickAsync();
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

    private async Task SaveAsync(string form, string arguments, params (string Label, string Text)[] fields)
    {
        await Button(form).ClickAsync();
        foreach ((string label, string text) in fields.Append(("Arguments, one name=value per line", arguments)))
            await Field(label).FillAsync(text);
        await Button("Save").ClickAsync();
    }
}
