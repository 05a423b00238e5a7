using System.CommandLine;
using Broker.Chaos.Commands;
using Broker.Chaos.Reports;
using Broker.Cli.Output;

namespace Broker.Cli.Commands.Chaos;

/// <summary><c>broker chaos check FILE</c>: adds <c>--format</c> to the command that the test harness shares.</summary>
internal sealed class ChaosCheckCommand : CheckCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ChaosCheckCommand() => Options.Add(_format);

    protected override void Print(ParseResult parsed, Report report, string folder)
    {
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Console.WriteLine(VerdictJson.Write(report, folder));
        else
            base.Print(parsed, report, folder);
    }
}
