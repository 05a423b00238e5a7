using Broker.Client;
using Broker.Client.SchemaRegistry;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

public sealed class SchemaTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task Records_are_produced_decoded_and_filtered_and_lead_to_their_schema_and_its_changes()
    {
        const string Large = """{"id":9007199254740993,"tags":["a","b"],"city":"New York"}""";
        const string Small = """{"id":9007199254740992,"tags":["b"]}""";
        await RegisterAsync("");
        int id = await RegisterAsync($$""",{"name":"city","type":"string","default":"","doc":"{{Markup}}"}""");
        await CreateTopicAsync("trips");
        await ProduceAsync(
            "trips", new { value = new { id = 9007199254740992, tags = new[] { "b" } }, valueVersion = 1, key = "k" },
            new { valueBase64 = "AH////8B" });
        await OpenAsync("/topics/trips");
        await Button("Produce record").ClickAsync();
        await Field("Format").SelectOptionAsync("schema");
        await Field("Value").FillAsync("""{"id":"x","tags":[]}""");
        await Button("Produce").ClickAsync();
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("$.id");
        await Field("Value").FillAsync(Large);
        await Button("Produce").ClickAsync();
        await Expect(Records).ToHaveTextAsync([Large, "not decoded 00 7f ff ff ff 01", Small]);
        await ScreenshotAsync("decoded");
        await Records.Nth(1).ClickAsync();
        await Expect(Dialog).ToContainTextAsync("schema 2147483647 is not available");
        await Button("Close").ClickAsync();

        await FilterAsync("id > 9007199254740992", Large);
        await FilterAsync("tags = b and $key = k", Small);
        await FilterAsync("tags[1] = c");
        await FilterAsync("city =");
        await Expect(Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("Cannot read the field filter");
        await FilterAsync("city = \"New York\" AND city ~ york and id != 1", Large);

        await Records.ClickAsync();
        await Link($"Schema {id}").ClickAsync();
        await Link("trips-value").ClickAsync();
        await Expect(Figure("Compatibility")).ToHaveTextAsync("BACKWARD");
        await Expect(Page.Locator(".diff .added")).ToContainTextAsync(["\"name\": \"city\"", Markup]);
        await Expect(Page.Locator(".diff .removed, b, img[src=x]")).ToHaveCountAsync(0);
        await ScreenshotAsync("subject");
        await Link("Version 1").ClickAsync();
        await Expect(Page.Locator(".diff")).ToHaveCountAsync(0);
        await Field("Compare with version").FillAsync("2");
        await Button("Compare").ClickAsync();
        await Expect(Page.Locator(".diff .removed")).ToContainTextAsync(["\"name\": \"city\""]);

        await Link("Schemas").First.ClickAsync();
        await Expect(Rows.Locator("td")).ToHaveTextAsync(["trips-value", "Avro", "BACKWARD", "2", "2"]);
        await ScreenshotAsync("subjects");
        await RegisterInConsoleAsync();
        await CopyBytesThatReadAsAnAmountAsync();
    }

    private async Task CopyBytesThatReadAsAnAmountAsync()
    {
        const string Shown = """{"due":"\u0032"}""";
        await RegisterAsync("dues-value", """
            {"type":"record","name":"Bill","fields":[{"name":"due","type":{"type":"bytes","logicalType":"decimal"}}]}
            """);
        await CreateTopicAsync("dues");
        await ProduceAsync("dues", new { value = new { due = new { hex = "32" } }, valueVersion = 1, key = "é" });
        await Button("Cancel").ClickAsync();
        await OpenAsync("/topics/dues");
        await Expect(Records).ToHaveTextAsync([Shown]);
        await Button("Produce record").ClickAsync();
        await Field("Format").SelectOptionAsync("schema");
        await Field("Value").FillAsync(Shown);
        await Button("Produce").ClickAsync();
        await Expect(Records).ToHaveTextAsync([Shown, Shown]);
        await FilterAsync("due = 2 and $key = é", Shown);
    }

    private async Task RegisterInConsoleAsync()
    {
        ILocator verdict = Dialog.GetByRole(AriaRole.Status);
        await Button("Register schema").ClickAsync();
        await Field("Subject").FillAsync("trips/all");
        await Field("Definition").FillAsync("""["null","Trip"]""");
        await Expect(Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("unknown type");
        await Field("References, one per line").FillAsync("Trip=trips-value");
        await Button("Register").ClickAsync();

        await Button("New version").ClickAsync();
        await Expect(verdict).ToContainTextAsync("Version 1 already has this schema");
        await Field("Definition").FillAsync("""["null","Trip","int"]""");
        await Expect(verdict).ToContainTextAsync("Valid and compatible");
        await Field("Definition").FillAsync("""["Trip"]""");
        await Expect(verdict).ToContainTextAsync("no branch for the writer's null");
        await Expect(Button("Register")).ToBeDisabledAsync();
        await ScreenshotAsync("register");
    }

    private async Task FilterAsync(string conditions, params string[] expected)
    {
        await Field("Fields").FillAsync(conditions);
        await Button("Search").ClickAsync();
        await Expect(Main.Locator(".loading")).ToHaveCountAsync(0);
        await Expect(Records).ToHaveTextAsync(expected);
    }

    private Task<int> RegisterAsync(string field) => RegisterAsync("trips-value", $$$"""
        {"type":"record","name":"Trip","fields":[
          {"name":"id","type":"long"},{"name":"tags","type":{"type":"array","items":"string"} }{{{field}}}]}
        """);

    private async Task<int> RegisterAsync(string subject, string schema)
    {
        await using BrokerClient client = BrokerClient.Create(Fixture.ClientOptions);
        using SchemaRegistryClient registry =
            new(new SchemaRegistryOptions { Urls = await client.Admin.FindSchemaRegistriesAsync(Token) });
        return await registry.RegisterAsync(subject, new(SchemaType.Avro, schema), token: Token);
    }
}
