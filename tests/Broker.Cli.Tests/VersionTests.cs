using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Broker.Client;
using Broker.HttpApi;
using Broker.Model;
using Broker.Server.Http;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Cli.Tests;

/// <summary>The product reports the version in Directory.Build.props, and the files that repeat it agree.</summary>
[Trait("Tier", "Default")]
public sealed class VersionTests(CliFixture cli)
{
    private static readonly string Version =
        Regex.Match(Checkout.Read("Directory.Build.props"), "<Version>(.+)</Version>").Groups[1].Value;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_executable_prints_it() =>
        Assert.Equal(Version, (await cli.RunAsync("--version")).Success().Trim().Split('+')[0]);

    [Fact]
    public async Task The_HTTP_API_the_metrics_and_the_SDK_report_it()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using HttpServer server = await HttpApiServer.StartAsync(
            new(new HostAndPort("127.0.0.1", 0), () => cluster[1].Node, NullLoggerFactory.Instance), Token);
        await using BrokerClient client = BrokerClient.Create(ClientOptions.For(cluster.BootstrapServers));
        await client.Features.DescribeAsync(Token);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        Assert.Equal(Version, $"{JsonNode.Parse(await GetAsync("api/v1/session"))!["version"]}");
        Assert.Equal(Version, $"{JsonNode.Parse(await GetAsync("api/v1/openapi.json"))!["info"]!["version"]}");
        Assert.Contains($"\"broker-dotnet {Version}\"", await GetAsync("api/v1/brokers/1/connections"));
        Assert.Matches($@"(?m)^broker_build_info\{{.*\bversion=""{Version}"".*}} 1\b", await GetAsync("metrics"));

        Task<string> GetAsync(string path) => http.GetStringAsync($"http://{server.BoundAddress}/{path}", Token);
    }

    [Fact]
    public void The_chart_and_the_changelog_have_it()
    {
        Assert.Contains(
            $"\nversion: {Version}\nappVersion: {Version}\n", Checkout.Read("cluster-configs/helm/broker/Chart.yaml"));
        Assert.Contains($"\n## {Version}\n", Checkout.Read("CHANGELOG.md"));
    }

    [Fact]
    public void Image_tags_and_package_names_in_the_manual_have_it()
    {
        string[] files =
        [
            "README.md", "src/README.md", "cluster-configs/docker/Dockerfile", "cluster-configs/docker/compose.yaml",
            .. Directory.GetFiles(Path.Combine(Checkout.Root, "docs"), "*.md", SearchOption.AllDirectories),
        ];
        Assert.Empty(
            from file in files
            from mention in Regex.Matches(Checkout.Read(file), @"(?:broker[:_-]|--version )(\d+\.\d+\.\d+)(?!\.\d)")
            where mention.Groups[1].Value != Version
            select $"{Path.GetFileName(file)}: {mention}");
    }
}
