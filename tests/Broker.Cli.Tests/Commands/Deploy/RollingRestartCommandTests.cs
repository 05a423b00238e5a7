using System.Text.Json.Nodes;
using Broker.Client.Tests;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Deploy;

[Trait("Tier", "Default")]
public sealed class RollingRestartCommandTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_dry_run_lists_the_commands_and_blockers_as_json()
    {
        CliResult result = await cli.RunAsync("deploy", "restart", "--dry-run", "--format=json", "--", "echo", "b{id}");

        JsonNode json = JsonNode.Parse(result.Output)!;
        JsonNode broker = json["brokers"]!.AsArray().Single()!;
        Assert.Equal((1, true), (result.Code, (bool)json["dryRun"]!));
        Assert.Equal((1, """["echo","b1"]"""), ((int)broker["id"]!, broker["command"]!.ToJsonString()));
        Assert.Contains($"version {broker["version"]}: would run", result.Error);
        Assert.Contains($"cannot be stopped now: {broker["blockers"]![0]}", result.Error);
    }

    [Theory]
    [InlineData(12)]
    [InlineData(13)]
    public async Task A_cluster_below_level_13_is_refused_before_any_command_runs(short supported)
    {
        await using ScriptedBroker broker = new() { Levels = (supported, 12) };

        CliResult result = await cli.RunAsync("deploy", "restart", "-b", $"{broker.Address}", "--", "echo", "b{id}");

        Assert.Equal((1, ""), (result.Code, result.Output));
        Assert.Contains("no broker was restarted: the cluster is at feature level 12", result.Error);
        Assert.Matches("1.4.0 .* 'broker cluster finalize', or stop all brokers", result.Error);
    }

    [Fact]
    public async Task With_json_the_output_of_the_host_command_goes_to_standard_error()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        string request = $"{cluster[2].Options.DataDirectory}.restart";

        Task<CliResult> running = cli.RunAsync(
            "deploy", "restart", "-b", cluster.BootstrapServers, "--brokers=2", "--format=json", "--",
            "sh", "-c", "echo from host {id}; touch $0", request);
        while (!running.IsCompleted && !File.Exists(request))
            await Task.Delay(100, Token);
        await cluster[2].RestartAsync(Token);
        CliResult result = await running;

        JsonNode broker = result.Json()["brokers"]!.AsArray().Single()!;
        Assert.Equal((2, cluster[2].Address.Host), ((int)broker["id"]!, $"{broker["host"]}"));
        Assert.Equal($"{broker["version"]}", $"{broker["newVersion"]}");
        Assert.Empty(broker["blockers"]!.AsArray());
        Assert.Contains("\nfrom host 2\n", result.Error);
        Assert.Contains("Restarted 1 broker.", result.Error);
    }
}
