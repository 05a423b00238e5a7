using Broker.Client;
using Broker.Model.Acls;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

public sealed class ReadOnlyUserTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    private const string Password = "viewer-pässword";

    private static readonly TimeSpan SlowDryRun = TimeSpan.FromMilliseconds(500);

    [Fact]
    public async Task A_read_only_user_signs_in_reads_and_changes_nothing()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await PrepareAsync(cluster, admin);
        await using var server = await ServeAsync(cluster);

        await Page.RouteAsync("**/dry-run", async route =>
        {
            await Task.Delay(SlowDryRun, Token);
            await route.ContinueAsync();
        });
        await OpenAsync("/topics");
        await SignInAsync("viewer", "wrong");
        await Expect(Page.GetByRole(AriaRole.Alert)).ToBeVisibleAsync();
        await ScreenshotAsync("sign-in");
        await SignInAsync("viewer", Password);
        await ExpectRefusedDryRunAsync("Create topic", "Name", "mine", "Create");
        await Expect(Page.GetByText("Development cluster")).ToHaveCountAsync(0);

        await OpenAsync("/topics/ledger/configuration");
        await ExpectRefusalAsync("Edit retention.ms", "Value", "-1");
        await OpenAsync("/topics/ledger");
        await ExpectRefusalAsync("Produce record", "Value", "second");
        await ExpectRefusedDryRunAsync("Add partitions", "New total", "2", "Alter");
        await ExpectRefusalAsync("Delete topic", "Type its name to confirm", "ledger");

        await Field("Start from").SelectOptionAsync("oldest");
        await Expect(Records).ToHaveTextAsync(["first"]);
        Assert.Single(Assert.Single(await admin.Admin.ListTopicsAsync(Token)).Partitions);
        Assert.Empty(await admin.Admin.DescribeTopicConfigsAsync("ledger", Token));
        await Button("Sign out").ClickAsync();
        await Expect(Field("Password")).ToBeVisibleAsync();
    }

    private static async Task PrepareAsync(TestCluster cluster, BrokerClient admin)
    {
        await cluster.CreateTopicAsync("ledger", 1, Token);
        await admin.Users.SetPasswordAsync("viewer", Password, token: Token);
        await admin.Acls.CreateAsync(
            [
                new("User:viewer", AclOperation.Read, AclResourceType.Topic, "ledger"),
                new("User:viewer", AclOperation.DescribeConfigs, AclResourceType.Topic, "ledger"),
            ],
            Token);
        await using Producer producer = admin.CreateProducer();
        await producer.SendAsync(new() { Topic = "ledger", Value = "first"u8.ToArray() }, Token);
    }

    // The button is disabled, and the broker refuses the change even if it is enabled.
    private async Task ForceOpenAsync(string button, string field, string value)
    {
        await Expect(Button(button)).ToBeDisabledAsync();
        await Button(button).EvaluateAsync("button => { button.disabled = false; button.click(); }");
        await Field(field).FillAsync(value);
    }

    private async Task ExpectRefusedDryRunAsync(string button, string field, string value, string operation)
    {
        await ForceOpenAsync(button, field, value);
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync($"{operation} permission");
        await Expect(Dialog.Locator("button.primary")).ToBeDisabledAsync();
        await Page.Keyboard.PressAsync("Escape");
    }

    private async Task ExpectRefusalAsync(string button, string field, string value)
    {
        await ForceOpenAsync(button, field, value);

        // The button is disabled until its dry run returns, and a key press does not wait for that.
        await Expect(Dialog.Locator("button.primary")).ToBeEnabledAsync();
        IResponse response = await Page.RunAndWaitForResponseAsync(
            () => Dialog.Locator("button.primary").PressAsync("Enter"),
            each => each.Request.Method != "GET" && !each.Url.EndsWith("/dry-run", StringComparison.Ordinal));
        Assert.Equal(403, response.Status);
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToBeVisibleAsync();
        await Page.Keyboard.PressAsync("Escape");
    }
}
