using System.CommandLine;
using Broker.Cli.Deployment.Restarting;
using Broker.Client;
using Broker.Client.Health;
using Broker.Model;

namespace Broker.Cli.Commands.Deploy;

/// <summary><c>broker deploy restart</c></summary>
internal sealed class RollingRestartCommand : ClientCommand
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

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        RollingRestart restart = new(
            client, new HostCommand(parsed.GetValue(_command) ?? []), parsed.GetDuration(_timeout)!.Value);
        BrokerId[]? selected =
            parsed.GetValue(_brokers) is { } ids ? CommonOptions.BrokerIds(ids, _brokers.Name) : null;
        await restart.PlanAsync(selected, token);
        if (parsed.GetValue(_dryRun))
        {
            ExitCode = await restart.PreviewAsync(token) ? 0 : 1;
            return;
        }

        int count = restart.Remaining.Count;
        try
        {
            await restart.RunAsync(token);
        }
        finally
        {
            if (restart.Remaining.Count > 0)
            {
                Console.Error.WriteLine("Stopped. To resume, run the same command with --brokers "
                    + $"{string.Join(',', restart.Remaining.Select(broker => broker.Id))} before the --.");
            }
        }

        Console.WriteLine($"Restarted {CountText.Of(count, "broker")}.");
        if ((await ClusterHealthCheck.RunAsync(client, token)).LevelToFinalize is { } level)
            Console.WriteLine($"All brokers support feature level {level}; 'broker cluster finalize' raises it.");
    }
}
