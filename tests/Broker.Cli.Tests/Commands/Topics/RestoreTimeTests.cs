using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Cli.Tests.Commands.Topics;

[Trait("Tier", "Default")]
public sealed class RestoreTimeTests(CliFixture cli)
{
    [Fact]
    public async Task A_time_without_a_zone_is_UTC_and_a_future_one_gets_a_note()
    {
        await using var broker = new ServedBroker(cli);
        await broker.StartAsync();
        await broker.SendAsync("POST", $"{broker.HttpUrl}/api/v1/topics", """{"name":"orders"}""");
        await broker.NextPointAsync();

        const string Note = "2999-01-01 12:00:00Z is in the future";
        foreach (string time in (string[])["2999-01-01T12:00:00", "2999-01-01T12:00:00Z", "2999-01-01T14:00:00+02:00"])
            Assert.Contains(Note, await NotesAsync(time));
        Assert.DoesNotContain("future", await NotesAsync($"{DateTime.UtcNow.AddSeconds(1):s}"));
        CliResult plan = await cli.RunAsync(
            "topic", "restore", "orders", "--as=old", "--time=2999-01-01T12:00:00", "-b", broker.Address);
        Assert.Contains(Note, plan.Success());

        Assert.Contains(
            "No backup point from 2001-01-01 12:00:00Z or earlier has a topic",
            await ErrorAsync("--time=2001-01-01T12:00:00"));
        Assert.Contains("Backup point 9999 does not exist", await ErrorAsync("--point=9999"));

        async Task<string> ErrorAsync(string option) =>
            (await cli.RunAsync("topic", "restore", "orders", "--as=old", option, "-b", broker.Address)).Error;

        async Task<string> NotesAsync(string time)
        {
            string body = $$"""{"topic":"orders","newName":"old","time":"{{time}}"}""";
            JsonNode planned = await broker.SendAsync("POST", $"{broker.HttpUrl}/api/v1/restores?dryRun=true", body);
            return $"{planned["notes"]}";
        }
    }
}
