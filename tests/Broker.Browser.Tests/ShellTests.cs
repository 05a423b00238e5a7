using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class ShellTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task The_keyboard_is_enough_and_refreshes_keep_focus_and_input()
    {
        await OpenAsync("/");
        await Page.Keyboard.TypeAsync("gt");
        await Expect(Field("Search topics")).ToBeVisibleAsync();
        await Page.Keyboard.TypeAsync("/keys-");
        await Expect(Main).ToContainTextAsync("No matches");
        await CreateTopicAsync("keys-b");
        await Expect(Link("keys-b")).ToBeVisibleAsync();
        await Expect(Field("Search topics")).ToBeFocusedAsync();
        await Expect(Field("Search topics")).ToHaveValueAsync("keys-");

        // Past the checkbox and the nine sortable columns.
        for (int stop = 0; stop < 11; stop++)
            await Page.Keyboard.PressAsync("Tab");
        await CreateTopicAsync("keys-a");
        await Expect(Link("keys-a")).ToBeVisibleAsync();
        await Expect(Link("keys-b")).ToBeFocusedAsync();

        await Page.Keyboard.TypeAsync("?");
        await Expect(Dialog).ToContainTextAsync("Go to Raft");
        await Page.Keyboard.PressAsync("Escape");
        await Page.Keyboard.PressAsync("Enter");
        await Expect(Page.Locator("h1")).ToHaveTextAsync("keys-b");
    }

    [Fact]
    public async Task The_chosen_theme_survives_a_reload()
    {
        await OpenAsync("/%");
        await Expect(Main).ToContainTextAsync("Page not found");
        await Button("Dark theme").ClickAsync();
        await Page.ReloadAsync();
        await Expect(Page.Locator("html")).ToHaveCSSAsync("color-scheme", "dark");
    }

    [Fact]
    public async Task A_lost_connection_is_reported_until_it_returns()
    {
        await OpenAsync("/raft/metadata");
        await Expect(Figure("Term")).ToBeVisibleAsync();
        await Page.Context.SetOfflineAsync(true);
        await Expect(Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("The broker did not respond.");
        await Page.Context.SetOfflineAsync(false);
        await Expect(Main.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_policy_blocks_inline_styles_and_the_tests_notice_a_violation()
    {
        await OpenAsync("/");
        await Page.EvaluateAsync("document.body.setAttribute('style', 'display: none')");
        await UntilAsync(() => Task.FromResult(!Violations.IsEmpty));

        await Expect(Main).ToBeVisibleAsync();
        Assert.True(Violations.TryDequeue(out string? violation));
        Assert.Contains("CSP: style-src", violation, StringComparison.Ordinal);
    }
}
