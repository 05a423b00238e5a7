using Broker.Client;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class BrokerTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task A_broker_lists_its_clients_until_they_leave()
    {
        await OpenAsync("/brokers");
        await Link("Broker 1").ClickAsync();
        await using (await BrokerClient.ConnectAsync(Fixture.ClientOptions with { ClientId = Markup }, Token))
        {
            await Expect(Rows.Locator("td")).ToContainTextAsync([Markup, "User:ANONYMOUS", "127.0.0.1"]);
            await Expect(Page.Locator("b, img[src=x]")).ToHaveCountAsync(0);
            await ScreenshotAsync("connections");
            await Field("Search connections").FillAsync("BOLD");
        }

        await Expect(Main).ToContainTextAsync("No matches");
    }

    [Fact]
    public async Task A_setting_is_changed_for_the_cluster_and_overridden_for_one_broker()
    {
        const string Name = "log.retention.bytes";
        ILocator row = Rows.Filter(new() { Has = Button($"Edit {Name}") });
        await OpenAsync("/brokers");
        await Button("Add setting").ClickAsync();
        await Field("Name").FillAsync("broker.id");
        await Field("Value").FillAsync("5000000000");
        await Button("Save").ClickAsync();
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("broker.id");
        await Field("Name").FillAsync(Name);
        await Discard.CheckAsync();
        await Button("Save").ClickAsync();
        await Expect(row).ToContainTextAsync("5 GB");
        await ScreenshotAsync("brokers");

        await OpenAsync("/brokers/2/configuration");
        await Field("Search settings").FillAsync("log.");
        await Expect(row).ToContainTextAsync("5 GB");
        await Button($"Edit {Name}").ClickAsync();
        await Field("Value").FillAsync("7000000000");
        await Button("Save").ClickAsync();
        await Expect(row).ToContainTextAsync("Overridden");
        await ScreenshotAsync("broker-configuration");
        await ResetAsync(keepsLess: true);
        await Expect(row).ToContainTextAsync("5 GB");

        await OpenAsync("/brokers");
        await ResetAsync(keepsLess: false);
        await Expect(row).ToHaveCountAsync(0);

        async Task ResetAsync(bool keepsLess)
        {
            await Button($"Reset {Name}").ClickAsync();
            if (keepsLess)
                await Discard.CheckAsync();
            await Button("Reset").ClickAsync();
        }
    }
}
