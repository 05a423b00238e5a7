using System.CommandLine;

namespace Broker.Cli.Commands.Deploy;

/// <summary><c>broker deploy</c></summary>
internal static class DeployCommand
{
    public static Command Group() => new(
        "deploy", "Set up a secured cluster on several hosts, and restart or upgrade it")
    {
        new PrepareCommand(),
        new InstallCommand(),
        new DeployStatusCommand(),
        new RollingRestartCommand(),
    };
}
