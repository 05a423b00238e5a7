using Broker.Chaos.Clusters;
using Xunit;

namespace Broker.Chaos.Tests.Clusters;

public sealed class LaunchedProcessTests : IDisposable
{
    private const string Service =
        "trap 'sleep 0.3; echo stopped; exit' TERM; echo started; while :; do sleep 0.1 || :; done";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly string _log = Path.GetTempFileName();

    public void Dispose() => File.Delete(_log);

    [Fact]
    public async Task A_service_behind_a_start_script_finishes_its_shutdown()
    {
        using LaunchedProcess script = new(["sh", "-c", "sh -c \"$0\" & wait", Service], _log);
        await Deadline.UntilAsync(
            "the service",
            Limit,
            () => Task.FromResult(File.ReadAllText(_log).Length > 0),
            TestContext.Current.CancellationToken);

        Assert.True(await script.StopGroupAsync(Limit));

        Assert.Contains("stopped", File.ReadAllText(_log), StringComparison.Ordinal);
    }
}
