using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Cli.Tests.Contracts;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Setup;

[Trait("Tier", "Default")]
public sealed class ApplyCommandTests(CliFixture cli)
{
    [Fact]
    public async Task The_examples_of_the_manual_work()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, TestContext.Current.CancellationToken);
        string page = Checkout.Read("docs/operate/setup-files.md");
        ILookup<string, string> blocks = Regex.Matches(page, @"(?s)```(\w+)\n(.*?)```")
            .ToLookup(block => block.Groups[1].Value, block => block.Groups[2].Value);
        string file = blocks["yaml"].First();
        foreach (Match command in Regex.Matches(blocks["sh"].Single(), "broker ([^#\n]+)"))
            (await RunAsync(command.Groups[1].Value.Trim().Replace("cluster.yaml", "-"), file)).Success();
        foreach (string example in blocks["yaml"].Skip(1))
            (await RunAsync("apply - --yes", example)).Success();

        string shorter = file.Replace("30d", "1d");
        Assert.StartsWith(blocks["text"].Single(), (await RunAsync("apply -", shorter)).Success());
        CliResult drift = await RunAsync("apply - --check --format json", shorter);
        Assert.Equal(3, drift.Code);
        Assert.True((bool)JsonNode.Parse(drift.Output)!["discardsData"]!);
        Assert.Contains(
            "compared nothing", (await RunAsync("apply - --check --prefix typo.", "topics: [{name: t}]")).Error);
        (await RunAsync("apply - --check --prune", (await RunAsync("export", "")).Success())).Success();

        Task<CliResult> RunAsync(string line, string input) =>
            cli.PipeAsync(line.Contains("apply") ? input : "", [.. line.Split(' '), "-b", cluster.BootstrapServers]);
    }

    [Theory]
    [InlineData("topics:\n", "- {name: t#, partitions: 1}\n", "")]
    [InlineData("{\"topics\": [", "{\"name\": \"t#\"},", "]}")]
    [InlineData("{\"rabbit_version\": \"4\", \"queues\": [", "{\"name\": \"q#\"},", "]}")]
    public async Task A_file_that_does_not_fit_the_heap_is_refused(string start, string entry, string end)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        ProcessStartInfo command = new(Path.Combine(AppContext.BaseDirectory, "broker"), ["apply", "-"])
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["BROKER_BOOTSTRAP"] = cli.Cluster.BootstrapServers,
                ["DOTNET_GCHeapHardLimit"] = "3000000",
            },
        };
        using Process process = Process.Start(command)!;
        Task<string> error = process.StandardError.ReadToEndAsync(token);
        await process.StandardInput.WriteAsync(
            start + string.Concat(Enumerable.Range(0, 150_000).Select(i => entry.Replace("#", $"{i}"))) + end);
        process.StandardInput.Close();

        Assert.Equal(2, await CliFixture.WaitForExitAsync(process));
        Assert.Contains("needs more memory than the heap limit of 48 MiB; split the file", await error);
    }

    [Theory]
    [InlineData("apply missing.yaml", "no such file")]
    [InlineData("dev --apply missing.yaml", "no such file")]
    [InlineData("apply - --yes --check", "either")]
    [InlineData("apply - --prune --prefix ", "--prefix")]
    [InlineData("apply - --prefix --prune", "--prefix")]
    [InlineData("export --only topic", "topics")]
    public async Task A_mistake_names_its_remedy(string command, string remedy)
    {
        CliResult result = await cli.RunAsync(command.Split(' '));

        Assert.Equal(2, result.Code);
        Assert.Contains(remedy, result.Error);
    }
}
