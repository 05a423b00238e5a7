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
            await ScreenshotAsync("groups");
            await Link(Group).ClickAsync();
            await Expect(Figure("Total lag")).ToHaveTextAsync("4");
            await Expect(Rows.Locator("td").First).ToHaveTextAsync(Markup);
            await Expect(Page.Locator("b, img[src=x]")).ToHaveCountAsync(0);
            await ProduceAsync("charges", new { value = 5 });
            await Expect(Field("Lag over time").Locator("strong")).ToHaveTextAsync("5");
            await ScreenshotAsync("group");
        }

        await Expect(Main).ToContainTextAsync("No members");
        await Button("Reset offsets").ClickAsync();
        await Field("Reset to").SelectOptionAsync("latest");
        await Button("Preview").ClickAsync();
        await Expect(Dialog.Locator("td")).ToHaveTextAsync(["0", "1", "6"]);
        Assert.Equal(1, (await client.Groups.ListOffsetsAsync(Group, Token)).Single().Value.Value);
        await ScreenshotAsync("reset");
        await Button("Apply").ClickAsync();
        await Expect(Figure("Total lag")).ToHaveTextAsync("0");

        await Button("Delete group").ClickAsync();
        await Field("Type its name to confirm").FillAsync(Group);
        await Button("Delete").ClickAsync();
        await Field("Search groups").FillAsync("billing");
        await Expect(Main).ToContainTextAsync("No matches");
    }
}
