using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Chaos.Runs;
using Broker.Client;

namespace Broker.Chaos.Harness.Drills;

/// <summary>A drill in a temporary folder, which is kept after a failure. The exit code is 0 or 1.</summary>
internal abstract class DrillCommand : Command
{
    private readonly Option<bool> _keep = new("--keep") { Description = "Keep the logs and the data" };

    protected DrillCommand(string name, string description)
        : base(name, description)
    {
        Options.Add(_keep);
        SetAction(RunAsync);
    }

    protected Progress Progress { get; } = new(Console.Out, isTerminal: false);

    protected Option<int> AddNumber(string name, int usual, string description, int least = 1)
    {
        Option<int> option = new(name) { Description = description, DefaultValueFactory = _ => usual };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out int value) && value < least)
                result.AddError($"{name} must be at least {least}");
        });
        Options.Add(option);
        return option;
    }

    protected DrillCluster NewCluster(
        string folder, CancellationToken token, IReadOnlyDictionary<string, string>? settings = null) =>
        new(folder, settings ?? new Dictionary<string, string>(), Progress, token);

    /// <returns>What the drill has shown.</returns>
    /// <exception cref="ClusterException">A check failed.</exception>
    protected abstract Task<string> PlayAsync(ParseResult parsed, string folder, CancellationToken token);

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        string folder = Directory.CreateTempSubdirectory($"chaos-{Name}-").FullName;
        bool keeps = parsed.GetValue(_keep);
        try
        {
            await Sandbox.EnableLoopbackAsync();
            Progress.Say($"PASSED: {await PlayAsync(parsed, folder, token)}");
            return 0;
        }
        catch (Exception failure)
            when (failure is ClusterException or RequestException or UnreachableException or IOException)
        {
            keeps = true;
            Progress.Say($"FAILED: {failure.Message}");
            return 1;
        }
        finally
        {
            if (keeps)
                Progress.Say($"logs and data are kept in {folder}");
            else
                Directory.Delete(folder, recursive: true);
        }
    }
}
