using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Commands;
using Broker.Chaos.Faults;
using Broker.Chaos.Programs;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;

namespace Broker.Cli.Commands.Chaos;

/// <summary><c>broker chaos exec -- COMMAND</c></summary>
internal sealed class ChaosExecCommand : LocalChaosCommand
{
    private const int MaxCount = 100;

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
            + "BROKER_BOOTSTRAP and KAFKA_BOOTSTRAP_SERVERS, give the brokers' addresses",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string> _input = new("--input")
    {
        Description = "The topic that the program reads. Without it, only the exit code is checked, and "
            + "the default faults are lost-response, kill and isolate",
        HelpName = "topic",
    };

    private readonly Option<string> _output = new("--output")
    {
        Description = "The topic to which the program writes one record for each input record",
        HelpName = "topic",
    };

    private readonly Option<string> _id = new("--id")
    {
        Description = $"Where an output record has its input record's number: {RecordIds.Allowed} [default: value]",
    };

    private readonly Option<string> _template = new("--template")
    {
        Description = "The value of input records, with {id} for the number [default: the number where --id says]",
    };

    private readonly Option<string[]> _allow = new("--allow")
    {
        Description = "What does not fail the run, separated by commas: duplicates, reordering, loss, crashes",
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
            "Run your program against local brokers under faults, and check its output records or its exit code",
            ScenarioUse.Exec,
            Defaults,
            "How long to inject faults [default: with --input, until each has run; otherwise until the program exits]")
    {
        Arguments.Add(_command);
        Option[] options = [_input, _output, _id, _template, _allow, _topics, _partitions, _instances, _idleTimeout];
        foreach ((int index, Option option) in options.Index())
            Options.Insert(index, option);
    }

    protected override (RunOptions Options, ProgramOptions? Program) Read(
        ParseResult parsed, Func<RunOptions, RunOptions> read)
    {
        Pipeline? pipeline = ReadPipeline(parsed);
        RunOptions options = read(pipeline is null ? WithoutInput : Defaults);
        if (pipeline is null && options.Objectives.MaxDelay is not null)
            throw new UsageException("the objective max-delay needs --input and --output");

        ProgramOptions program = new(ReadCommand(parsed))
        {
            Pipeline = pipeline,
            Topics = parsed.GetValue(_topics) ?? [],
            MustExit = pipeline is null && options is { Time: null, Scenario: null },
            HasDefaultFaults = options.Scenario is null && options.Faults.SequenceEqual(Defaults.Faults),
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

    private static Objectives Allow(Objectives objectives, string anomaly) => anomaly.Trim() switch
    {
        "duplicates" => objectives with { MaxDuplicated = Objectives.Any },
        "reordering" => objectives with { MaxReordered = Objectives.Any },
        "loss" => objectives with { MaxLost = Objectives.Any },
        "crashes" => objectives with { MaxCrashes = Objectives.Any },
        _ => throw new UsageException($"--allow {anomaly}: use duplicates, reordering, loss or crashes"),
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

    private Pipeline? ReadPipeline(ParseResult parsed)
    {
        (string? input, string? output) = (parsed.GetValue(_input), parsed.GetValue(_output));
        if ((input ?? output ?? parsed.GetValue(_id) ?? parsed.GetValue(_template)) is null)
            return null;
        if (string.IsNullOrEmpty(input) || string.IsNullOrEmpty(output) || input == output)
            throw new UsageException("checking records needs --input and --output, with different topics");
        return new Pipeline(input, output, new RecordIds(parsed.GetValue(_id) ?? "value", parsed.GetValue(_template)));
    }
}
