using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Health;
using Broker.Model;
using Broker.Workflows.Deployment.Restarting;

namespace Broker.Cli.Commands.Deploy;

/// <summary><c>broker deploy restart</c></summary>
internal sealed class RollingRestartCommand : ResultCommand
{
    private readonly Argument<string[]> _command = new("command")
    {
        Description = "After --, the command that restarts or upgrades one broker, with {host} or {id}, such as: "
            + "ssh {host} sudo systemctl restart broker",
    };

    private readonly Option<string?> _brokers = new("--brokers")
    {
        Description = "Only these broker ids, separated by commas. A run that stops prints the value that resumes it",
    };

    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "How long to wait until a broker can be stopped, has restarted, or is ready",
        DefaultValueFactory = _ => "10m",
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Print the commands, and exit with 1 if a broker cannot be stopped now",
    };

    public RollingRestartCommand()
        : base("restart", "Restart or upgrade the brokers one at a time with your command, without an outage")
    {
        Arguments.Add(_command);
        Options.AddAll(_brokers, _timeout, _dryRun);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TextWriter progress = parsed.GetFormat().ProgressWriter();
        HostCommand command = new(parsed.GetValue(_command) ?? []) { RedirectsOutput = progress != Console.Out };
        RollingRestart restart = new(client, command, parsed.GetDuration(_timeout)!.Value, progress.WriteLine);
        BrokerId[]? selected =
            parsed.GetValue(_brokers) is { } ids ? CommonOptions.BrokerIds(ids, _brokers.Name) : null;
        await restart.PlanAsync(selected, token);
        bool isDryRun = parsed.GetValue(_dryRun);
        List<BrokerRestart> results = isDryRun ? await restart.PreviewAsync(token) : await RestartAsync(restart, token);
        ExitCode = results.Exists(each => each.Blockers.Length > 0) ? 1 : 0;
        int? level = null;
        if (!isDryRun)
        {
            progress.WriteLine($"Restarted {CountText.Of(results.Count, "broker")}.");
            level = (await ClusterHealthCheck.RunAsync(client, token)).LevelToFinalize;
        }

        return new(
            new JsonObject
            {
                ["dryRun"] = isDryRun,
                ["brokers"] = results.Select(ToJson).ToJson(),
                ["levelToFinalize"] = level,
            },
            level is null ? null : $"All brokers support feature level {level}; 'broker cluster finalize' raises it.");
    }

    private static JsonObject ToJson(BrokerRestart result) => new()
    {
        ["id"] = result.Broker.Id.Value,
        ["host"] = result.Broker.Address.Host,
        ["command"] = result.Command.ToJson(),
        ["version"] = result.Version,
        ["newVersion"] = result.NewVersion,
        ["blockers"] = result.Blockers.ToJson(),
    };

    private static async Task<List<BrokerRestart>> RestartAsync(RollingRestart restart, CancellationToken token)
    {
        try
        {
            return await restart.RunAsync(token);
        }
        finally
        {
            if (restart.Remaining.Count > 0)
            {
                Console.Error.WriteLine("Stopped. To resume, run the same command with --brokers "
                    + $"{string.Join(',', restart.Remaining.Select(broker => broker.Id))} before the --.");
            }
        }
    }
}
