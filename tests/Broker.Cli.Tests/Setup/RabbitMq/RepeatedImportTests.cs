using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Testing;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup.RabbitMq;

/// <summary>A problem stops an import only on request, so that pipelines keep working.</summary>
[Trait("Tier", "Default")]
public sealed class RepeatedImportTests(CliFixture cli) : IDisposable
{
    private const string Definitions = """
        {
          "rabbit_version": "4.2.5", "vhosts": [{ "name": "/" }, { "name": "shop" }],
          "queues": [
            { "name": "jobs", "vhost": "shop" },
            { "name": "log", "vhost": "shop", "arguments": { "x-queue-type": "stream" } }],
          "parameters": [{ "name": "s", "vhost": "/", "component": "shovel" }]
        }
        """;

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_problem_stops_a_first_import_only_on_request(bool stops)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);

        CliResult run = await ImportAsync(cluster, stops ? ["--no-data-loss"] : []);

        Assert.Equal(stops ? 2 : 0, run.Code);
        Assert.Matches("problem: .*the type stream is not supported", run.Output);
        Assert.Equal(!stops, (await client.TopicsAsync()).Contains("shop.jobs", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_repeated_import_reports_its_problems_and_stops_only_on_request()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        string[] accept = ["--accept-data-loss", "rabbitmq/queues", "--accept-data-loss", "rabbitmq/parameters"];
        (await ImportAsync(cluster, accept)).Success();

        string json = (await ImportAsync(cluster, "--format", "json")).Success();

        Assert.Equal(2, JsonNode.Parse(json)!["problems"]!.AsArray().Count);
        Assert.Equal(2, (await ImportAsync(cluster, "--no-data-loss")).Code);
    }

    private async Task<CliResult> ImportAsync(TestCluster cluster, params string[] options)
    {
        await File.WriteAllTextAsync(_file, Definitions, Token);
        return await cli.RunAsync(["apply", _file, "--yes", "-b", cluster.BootstrapServers, .. options]);
    }
}
