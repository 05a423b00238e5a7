using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Cli.Tests.Commands.Perf;

[Trait("Tier", "Default")]
public sealed class PerfCommandTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("perf-groups")]
    [InlineData("perf-queues --queue")]
    public async Task Every_group_receives_every_record(string target)
    {
        JsonNode run = await RunAsync($"end-to-end {target} -p 2 -n 900 -s 100 --groups 2 --compression lz4 --keys 9");
        JsonNode again = await RunAsync($"consume {target}");

        JsonNode?[] results = [run["produce"], run["groups"]![0], run["groups"]![1], again["groups"]![0]];
        Assert.All(results, result => Assert.Equal((900, 90_000), ((int)result!["records"]!, (int)result["bytes"]!)));
        Assert.True((double)run["groups"]![1]!["latencyMs"]!["p99"]! > 0);
        await using var client = await cli.Cluster.ConnectAsync(Token);
        string temporary = (string)again["groups"]![0]!["group"]!;
        Assert.DoesNotContain((await client.Groups.ListAsync(Token)).Groups, group => group.Id == temporary);
    }

    [Fact]
    public async Task An_interrupted_run_prints_its_summary()
    {
        using Process perf = cli.Start(
            "perf", "produce", await cli.NewTopicAsync(), "-d", "1m", "--rate", "50", "--report-interval", "100ms");
        Assert.Contains("records/s", await perf.StandardError.ReadLineAsync(Token));
        using Process signal = Process.Start("sh", ["-c", $"kill -TERM {perf.Id}"]);

        Assert.Equal(130, await CliFixture.WaitForExitAsync(perf));
        Assert.StartsWith("produce: ", await perf.StandardOutput.ReadToEndAsync(Token));
    }

    [Theory]
    [InlineData("produce", "--rate=NaN", 2, "--rate NaN")]
    [InlineData("end-to-end", "--record-size=8", 2, "from 16 bytes")]
    [InlineData("produce", "--record-size=3MiB", 1, "MESSAGE_TOO_LARGE")]
    [InlineData("consume", "--from=earliest", 1, "no records")]
    public async Task A_run_that_cannot_work_names_the_cause(string mode, string option, int code, string message)
    {
        CliResult result = await cli.RunAsync("perf", mode, await cli.NewTopicAsync(), option);

        Assert.Contains(message, result.Error);
        Assert.Equal(code, result.Code);
    }

    private async Task<JsonNode> RunAsync(string command) =>
        JsonNode.Parse((await cli.RunAsync(["perf", .. command.Split(' '), "--format", "json"])).Success())!;
}
