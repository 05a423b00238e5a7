using System.CommandLine;
using Broker.Chaos.Programs;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;

namespace Broker.Cli.Commands.Chaos;

/// <summary><c>broker chaos run</c></summary>
internal sealed class ChaosRunCommand() : LocalChaosCommand(
    "run",
    "Start local brokers, inject faults under load, and check that nothing is lost, duplicated or reordered",
    ScenarioUse.Run,
    Defaults,
    "How long to inject faults [default: until each has run, about a minute]")
{
    private static readonly RunOptions Defaults = Gentle with { Faults = ["kill", "pause", "isolate", "restart"] };

    protected override (RunOptions Options, ProgramOptions? Program) Read(
        ParseResult parsed, Func<RunOptions, RunOptions> read) => (read(Defaults), null);
}
