using System.CommandLine;
using Broker.Chaos.Commands;
using Broker.Chaos.Reports;

namespace Broker.Cli.Commands.Chaos;

/// <summary><c>broker chaos check FILE</c>: adds <c>--format</c> to the command that the test harness shares.</summary>
internal sealed class ChaosCheckCommand : CheckCommand
{
    public ChaosCheckCommand() => Options.Add(CommonOptions.Format());

    protected override void Print(ParseResult parsed, Report report, string folder) => parsed.Print(
        new(null, () => base.Print(parsed, report, folder)) { WriteJson = () => VerdictJson.Write(report, folder) });
}
