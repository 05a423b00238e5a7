using System.CommandLine;
using System.CommandLine.Parsing;
using Broker.Chaos.Clusters;
using Broker.Client;

namespace Broker.Cli.Commands.Chaos;

/// <summary>
/// <c>broker chaos</c>. Its commands handle signals themselves, and reserve exit code 1 for an anomaly.
/// </summary>
internal sealed class ChaosCommand : Command
{
    public ChaosCommand()
        : base("chaos", "Test whether a cluster or your program survives failovers")
    {
        Subcommands.Add(new ChaosRunCommand());
        Subcommands.Add(new ChaosExecCommand());
        Subcommands.Add(new ChaosVerifyCommand());
        Subcommands.Add(new ChaosCheckCommand());
    }

    public static bool Includes(ParseResult parsed) =>
        parsed.CommandResult.Parent is CommandResult { Command: ChaosCommand };

    public static bool CouldNotRun(Exception failure) => failure
        is ClusterException or RequestException or UnreachableException or IOException or InvalidDataException
            or UnauthorizedAccessException;
}
