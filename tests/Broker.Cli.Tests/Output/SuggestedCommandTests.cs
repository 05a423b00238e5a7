using System.Diagnostics;
using System.Text.RegularExpressions;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Output;

/// <summary>Pastes the commands that the CLI and the broker suggest into a shell.</summary>
[Trait("Tier", "Default")]
public sealed partial class SuggestedCommandTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("suggested-");
    private TestCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cluster = await TestCluster.StartAsync(1, Token);

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_broker_suggests_how_to_convert_a_topic_whose_name_starts_with_a_dash()
    {
        await _cluster.CreateTopicAsync("--jobs", 1, Token);
        CliResult refused = await RunAsync("broker queue create -- --jobs");

        (await RunAsync(Suggestion(refused.Error))).Success();

        Assert.Contains("--jobs", (await RunAsync("broker queue list")).Success());
    }

    [Theory]
    [InlineData("it's \"my\" $HOME `id`; *.json")]
    [InlineData("two\nlines\u001b")]
    public async Task A_saved_plan_is_applied_by_the_command_that_its_preview_suggests(string name)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "f.yaml"), "topics: [{name: orders}]", Token);
        CliResult preview = await RunAsync("broker apply f.yaml --save-plan=\"$1\"", name);

        (await RunAsync(Suggestion(preview.Output + preview.Error))).Success();

        Assert.Contains("orders", (await RunAsync("broker topic list")).Success());
    }

    private static string Suggestion(string message)
    {
        Assert.Matches(Command(), message);
        return Command().Match(message).Groups[1].Value;
    }

    [GeneratedRegex("`(broker .*)`")]
    private static partial Regex Command();

    private async Task<CliResult> RunAsync(string line, string argument = "")
    {
        Requires.Programs("bash");
        using Process shell = Process.Start(new ProcessStartInfo("bash", ["-c", line, "bash", argument])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = _folder.FullName,
            Environment =
            {
                ["BROKER_BOOTSTRAP"] = _cluster.BootstrapServers,
                ["PATH"] = AppContext.BaseDirectory + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH"),
            },
        })!;
        Task<string> output = shell.StandardOutput.ReadToEndAsync(Token);
        Task<string> error = shell.StandardError.ReadToEndAsync(Token);
        return new(await CliFixture.WaitForExitAsync(shell), await output, await error);
    }
}
