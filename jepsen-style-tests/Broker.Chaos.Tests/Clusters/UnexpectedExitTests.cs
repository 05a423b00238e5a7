using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Drills;
using Broker.Chaos.Harness.Production;
using Xunit;

namespace Broker.Chaos.Tests.Clusters;

[Trait("Tier", "Default")]
public sealed class UnexpectedExitTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("exits-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("exit 0", 0)]
    [InlineData("kill -KILL $$", 137)]
    [InlineData("trap 'kill -USR1 $$' TERM; echo up; sleep 600 & wait", 138)]
    [InlineData("trap 'exit 1' TERM; echo up; sleep 600 & wait", 1)]
    [InlineData("trap 'exit 0' TERM; echo up; sleep 600 & wait", null)]
    [InlineData("echo up; exec sleep 600", null)]
    public async Task Neither_a_stop_nor_a_restart_hides_an_exit(string script, int? code)
    {
        Requires.Linux();
        await using LoopbackNetwork network = new();
        using Node node = new(1, 1, _folder, network, ["sh", "-c", script]);
        await node.StartAsync();
        await Deadline.UntilAsync("the script", TimeSpan.FromMinutes(1), () => Task.FromResult(
            !node.IsRunning || LaunchedProcess.Tail(node.LogFile).EndsWith("up", StringComparison.Ordinal)), Token);

        await node.StopAsync();
        node.Executable = ["sh", "-c", "exec sleep 600"];
        await node.StartAsync();
        await node.KillAsync();

        string[] expected = code is null ? [] : [$"broker 1 exited unexpectedly with code {code}"];
        Assert.Equal(expected, node.TakeUnexpectedExits());
        Assert.Empty(node.TakeUnexpectedExits());
    }

    [Fact]
    public async Task An_exit_ends_a_test_of_the_production_profile_and_keeps_the_logs()
    {
        Requires.Linux();
        string? log = null;
        var failure = await Assert.ThrowsAsync<ClusterException>(() => ProductionCluster.RunAsync(CrashAsync, Token));

        Assert.Contains("broker 5 exited unexpectedly with code 137", failure.Message);
        Assert.Contains("is ready", await File.ReadAllTextAsync(log!, Token));
        Directory.Delete(Path.GetDirectoryName(log)!, recursive: true);

        async Task CrashAsync(ProductionCluster profile)
        {
            log = profile.Cluster[5].LogFile;
            await Tool.RunAsync("sh", ["-c", $"kill -KILL {profile.Cluster[5].ProcessId}"]);
            await new TaskCompletionSource().Task;
        }
    }
}
