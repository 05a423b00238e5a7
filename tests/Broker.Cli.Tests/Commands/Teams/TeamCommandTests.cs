using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Cli.Tests.Commands.Teams;

public sealed class TeamCommandTests(CliFixture cli)
{
    [Fact]
    public async Task Set_changes_only_the_given_limits()
    {
        string table = await RunAsync("team set crew. --max-partitions 20 --max-bytes 1.5TiB --allow-restore");
        Assert.Matches(@"crew\. +0 +0 of 20 +0 B of 1\.5 TiB +- +yes", table);

        JsonNode team = JsonNode.Parse(await RunAsync("team set crew. --max-bytes none --format json"))!;
        Assert.Equal((20, true), ((int)team["maxPartitions"]!, (bool)team["allowRestore"]!));
        Assert.Null(team["maxBytes"]);
        Assert.Matches("- +no", await RunAsync("team set crew. --allow-restore false"));

        Assert.Contains("Removed", await RunAsync("team remove crew."));
        Assert.DoesNotContain("crew.", await RunAsync("team list"));

        async Task<string> RunAsync(string command) => (await cli.RunAsync(command.Split(' '))).Success();
    }

    [Theory]
    [InlineData("team set crew.* --max-partitions 1", "without a wildcard")]
    [InlineData("team set crew. --max-partitions many", "whole number")]
    [InlineData("team set crew. --max-bytes 5parsecs", "use a size")]
    [InlineData("team set crew. --min-replication-factor 99", "add brokers")]
    public async Task A_mistake_names_its_remedy(string command, string remedy)
    {
        CliResult result = await cli.RunAsync(command.Split(' '));

        Assert.NotEqual(0, result.Code);
        Assert.Contains(remedy, result.Error);
    }
}
