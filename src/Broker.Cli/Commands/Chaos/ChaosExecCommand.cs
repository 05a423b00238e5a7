using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Faults;
using Broker.Chaos.Programs;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Cli.Commands.Dev;

namespace Broker.Cli.Commands.Chaos;

/// <summary><c>broker chaos exec -- COMMAND</c></summary>
internal sealed class ChaosExecCommand : LocalChaosCommand
{
    private const int MaxCount = 100;
    private const string Allowances = "duplicates, reordering, loss, crashes, dead-letters or late-start";

    /// <summary>The default rate if each record takes a process.</summary>
    private const int CommandRate = 10;

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromMinutes(10);

    private static readonly RunOptions WithoutInput =
        Gentle with { Faults = ["lost-response", "kill", "isolate"], Rate = 100 };

    private static readonly RunOptions Defaults = WithoutInput with
    {
        Faults = [.. FaultCatalogue.Aimed.Select(fault => fault.Name), .. WithoutInput.Faults, "program-kill"],
    };

    private readonly Argument<string[]> _command = new("command")
    {
        Description = "After --: the program and its arguments. {bootstrap} in an argument, and the variables "
            + "BROKER_BOOTSTRAP and KAFKA_BOOTSTRAP_SERVERS, give the brokers' addresses. For the other protocols, "
            + "use {amqp-url}, {http-url} and {registry-url}, or BROKER_AMQP_URL and so on",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly PipelineFlags _pipeline = new();

    private readonly Option<string> _setup = new("--apply")
    {
        Description = "A file for `broker apply`, with the topics, queues and exchanges that the program needs",
        HelpName = "file",
    };

    private readonly Option<string[]> _allow = new("--allow")
    {
        Description = $"What does not fail the run, separated by commas: {Allowances}",
    };

    private readonly Option<string[]> _topics = new("--topic")
    {
        Description = "Another topic to create for the program; may be repeated",
    };

    private readonly Option<int?> _partitions = new("--partitions") { Description = "Per topic [default: 3]" };
    private readonly Option<int?> _instances = new("--instances") { Description = "Copies to run [default: 1]" };

    private readonly Option<TimeSpan?> _idleTimeout = Duration.Option(
        "How long the program may take to start or to resume its output [default: 1m]", "--idle-timeout");

    public ChaosExecCommand()
        : base(
            "exec",
            "Run your program against local brokers under faults, and check its results or its exit code",
            ScenarioUse.Exec,
            Defaults,
            "How long to inject faults [default: with --input, until each has run; otherwise until the program exits]")
    {
        Arguments.Add(_command);
        Option[] options = [.. _pipeline.All, _setup, _allow, _topics, _partitions, _instances, _idleTimeout];
        foreach ((int index, Option option) in options.Index())
            Options.Insert(index, option);
    }

    protected override (RunOptions Options, ProgramOptions? Program) Read(
        ParseResult parsed, Func<RunOptions, RunOptions> read)
    {
        Pipeline? pipeline = _pipeline.Read(parsed);
        RunOptions defaults = DefaultsFor(pipeline);
        RunOptions options = read(pipeline is null ? WithoutInput : defaults);
        if (pipeline is null && options.Objectives.MaxDelay is not null)
            throw new UsageException("the objective max-delay needs --input and --output");
        bool crashesAtStart = options.Faults.Contains(CrashBeforeFirstCommit.FaultName);
        if (pipeline is null && crashesAtStart)
            throw new UsageException($"the fault {CrashBeforeFirstCommit.FaultName} needs --input or --feed");
        if (options.Faults.Contains(DependencyOutage.FaultName) != pipeline?.Dependency is not null)
        {
            throw new UsageException(pipeline?.Dependency is null
                ? $"the fault {DependencyOutage.FaultName} needs --stop-dependency and --start-dependency"
                : $"--stop-dependency has no effect unless the faults include {DependencyOutage.FaultName}");
        }

        DevSetup? setup = parsed.GetValue(_setup) is { } path
            ? new(path) { ClusterName = "the run", Retained = [pipeline?.Input, pipeline?.Output] }
            : null;
        ProgramOptions program = new(ReadCommand(parsed))
        {
            Pipeline = pipeline,
            Topics = parsed.GetValue(_topics) ?? [],
            Setup = setup is null
                ? null
                : (client, print, token) => setup.ApplyAsync(client, options.Nodes, print, token),
            MustExit = pipeline is null && options is { Time: null, Scenario: null },
            HasDefaultFaults = options.Scenario is null && options.Faults.SequenceEqual(defaults.Faults),
            CrashesAtStart = crashesAtStart,
            HasAimedFaults = options.HasAimedFaults,
            IsAccelerated = options is { HasAimedFaults: true, Objectives.MaxDelay: null },
        };
        program = program with
        {
            Partitions = ReadCount(parsed, _partitions) ?? program.Partitions,
            Instances = ReadCount(parsed, _instances) ?? program.Instances,
            IdleTimeout = parsed.GetValue(_idleTimeout) ?? program.IdleTimeout,
        };
        options = options with
        {
            // A run with a time limit may not get to every fault, and must include those of the brokers.
            Faults = program.HasDefaultFaults && options.Time is not null
                ? [.. options.Faults.OrderBy(name => FaultCatalogue.Make(name) is AimedFault)]
                : options.Faults,
            Time = program.MustExit ? ExitTimeout : options.Time,
            Clients = pipeline is null ? options.Clients : program.Partitions,
            Objectives = (parsed.GetValue(_allow) ?? []).SelectMany(list => list.Split(','))
                .Aggregate(options.Objectives, Allow),
        };
        return (options, program);
    }

    private static RunOptions DefaultsFor(Pipeline? pipeline) => Defaults with
    {
        Faults =
        [
            .. pipeline?.Dependency is null ? [] : (string[])[DependencyOutage.FaultName],
            // slow-shutdown needs output that passes through the proxy.
            .. pipeline?.Results is null ? [] : (string[])["program-restart"],
            .. Defaults.Faults,
        ],
        Rate = pipeline is { FeedsEachRecord: true } ? CommandRate : Defaults.Rate,
    };

    private static Objectives Allow(Objectives objectives, string anomaly) => anomaly.Trim() switch
    {
        "duplicates" => objectives with { MaxDuplicated = Objectives.Any },
        "reordering" => objectives with { MaxReordered = Objectives.Any },
        "loss" => objectives with { MaxLost = Objectives.Any },
        "crashes" => objectives with { MaxCrashes = Objectives.Any },
        "dead-letters" => objectives with { AllowsDeadLetters = true },
        "late-start" => objectives with { AllowsLateStart = true },
        _ => throw new UsageException($"--allow {anomaly}: use {Allowances}"),
    };

    private static int? ReadCount(ParseResult parsed, Option<int?> option) =>
        parsed.GetValue(option) is < 1 or > MaxCount
            ? throw new UsageException($"{option.Name} {parsed.GetValue(option)}: use 1 to {MaxCount}")
            : parsed.GetValue(option);

    private string[] ReadCommand(ParseResult parsed) => parsed.GetValue(_command) switch
    {
        null or [] => throw new UsageException("no program; write it last: broker chaos exec [options] -- COMMAND"),
        [var program, ..] when !Tool.Exists(program) => throw new UsageException(
            $"'{program}' is not an executable file or a program on the PATH; for a shell command, use sh -c"),
        var command => command,
    };
}
