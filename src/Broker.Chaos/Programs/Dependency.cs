using Broker.Chaos.Clusters;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Programs;

/// <summary>A service that the program needs, such as its database, which the user's commands stop and start.</summary>
/// <param name="folder">The folder of the report.</param>
/// <param name="timeout">The limit of each command.</param>
internal sealed class Dependency((string Stop, string Start) commands, string folder, TimeSpan timeout)
{
    private readonly string _log = Path.Combine(folder, ReportFolder.CommandsName);

    /// <summary>The first error of a command, which makes the test inconclusive.</summary>
    public string? Failure { get; private set; }

    public Task<bool> StopAsync() => RunAsync("--stop-dependency", commands.Stop, "");

    public Task<bool> StartAsync() =>
        RunAsync("--start-dependency", commands.Start, ", so the dependency may still be stopped");

    private async Task<bool> RunAsync(string option, string script, string consequence)
    {
        // Detached, because the service that it starts must outlive it.
        using LaunchedProcess process = new(["sh", "-ec", script], _log, isDetached: true);
        await ((Task)process.Exited).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        string? error = process.OwnExit switch
        {
            0 => null,
            null => $"did not exit within {Text.Of(timeout)} (--idle-timeout)",
            var code => $"exited with code {code}",
        };
        if (error is not null)
            Failure ??= $"the {option} command {error}{consequence}; {LaunchedProcess.Tail(_log)}";
        return error is null;
    }
}
