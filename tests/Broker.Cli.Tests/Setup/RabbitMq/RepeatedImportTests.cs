using Broker.Client;
using Broker.Testing;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Setup.RabbitMq;

/// <summary>A problem stops an import until it is accepted by name.</summary>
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

    private static readonly string[] Accept =
        ["--accept-data-loss", "rabbitmq/queues", "--accept-data-loss", "rabbitmq/parameters"];

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_problem_stops_a_first_import_unless_it_is_accepted(bool stops)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);

        CliResult run = await ImportAsync(cluster, stops ? Accept[..2] : Accept);

        Assert.Equal(stops ? 2 : 0, run.Code);
        Assert.Matches("note: .*the type stream is not supported", run.Output);
        Assert.Equal(!stops, (await client.TopicsAsync()).Contains("shop.jobs", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_repeated_import_reports_its_problems_and_stops_again()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        (await ImportAsync(cluster, Accept)).Success();

        CliResult again = await ImportAsync(cluster);

        Assert.Equal(2, again.Code);
        Assert.Matches("(?s)--accept-data-loss rabbitmq/queues.*add --accept-data-loss rabbitmq/param", again.Error);
        Assert.Equal(2, (await ImportAsync(cluster, "--no-data-loss")).Code);
    }

    private async Task<CliResult> ImportAsync(TestCluster cluster, params string[] options)
    {
        await File.WriteAllTextAsync(_file, Definitions, Token);
        return await cli.RunAsync(["apply", _file, "--yes", "-b", cluster.BootstrapServers, .. options]);
    }
}
