using System.CommandLine;
using System.Text;
using Broker.Chaos.Clusters;
using Broker.Chaos.Programs;
using Broker.Cli.Commands.Subjects;

namespace Broker.Cli.Commands.Chaos;

/// <summary>The options of <c>chaos exec</c> that describe the input and the results of the program.</summary>
internal sealed class PipelineFlags
{
    private readonly Option<string> _input = new("--input")
    {
        Description = "The topic, queue or exchange that the program reads. Without any input, only the exit code is "
            + "checked, and the default faults are lost-response, kill and isolate",
        HelpName = "name",
    };

    private readonly Option<string> _inputType =
        new("--input-type") { Description = "What --input names [default: topic]" };

    private readonly Option<string> _routingKey = new("--routing-key")
    {
        Description = "The routing key for an input exchange [default: empty]",
    };

    private readonly Option<string> _feed = new("--feed")
    {
        Description = "A shell command that sends the input. It reads one id per line, or runs for each record if it "
            + "contains {id}. Exit code 0 means that the records are stored",
        HelpName = "command",
    };

    private readonly Option<string> _expected = new("--expected")
    {
        Description = "For a program that saves and publishes, such as an API with an outbox: a shell command that "
            + "prints all ids that it has saved, one per line. They must match those in --output",
        HelpName = "command",
    };

    private readonly Option<string> _output = new("--output")
    {
        Description = "The topic or queue to which the program writes one record for each input record",
        HelpName = "name",
    };

    private readonly Option<string> _outputType =
        new("--output-type") { Description = "What --output names [default: topic]" };

    private readonly Option<string> _results = new("--results")
    {
        Description = "Instead of --output: a shell command, such as a SQL query, that prints all ids that the "
            + "program has processed, one per line",
        HelpName = "command",
    };

    private readonly Option<string> _id = new("--id")
    {
        Description = $"Where an output record has its input record's number: {RecordIds.Allowed} "
            + "[default: value, or json:id with --schema]",
    };

    private readonly Option<string> _template = new("--template")
    {
        Description = "The value of input records, with {id} for the number [default: the number where --id says]",
    };

    private readonly Option<string[]> _schemas = new("--schema")
    {
        Description = "An Avro, Protobuf or JSON schema that encodes the input, or SUBJECT=FILE to register another "
            + "one; may be repeated",
        HelpName = "file",
    };

    private readonly Option<string> _stop = new("--stop-dependency")
    {
        Description = "A shell command that stops a service that the program needs, such as its database. Adds the "
            + $"fault {DependencyOutage.FaultName}",
        HelpName = "command",
    };

    private readonly Option<string> _start = new("--start-dependency")
    {
        Description = "A shell command that starts that service again, and then exits",
        HelpName = "command",
    };

    public PipelineFlags()
    {
        _inputType.AcceptOnlyFromAmong("topic", "queue", "exchange");
        _outputType.AcceptOnlyFromAmong("topic", "queue");
    }

    public Option[] All =>
    [
        _input, _inputType, _routingKey, _feed, _expected, _output, _outputType, _results, _id, _template, _schemas,
        _stop, _start,
    ];

    /// <summary>Null if none of the options is given.</summary>
    public Pipeline? Read(ParseResult parsed)
    {
        if (!Array.Exists(All, option => IsGiven(parsed, option)))
            return null;
        Validate(parsed);
        string? input = parsed.GetValue(_input);
        SchemaFile[] files = [.. (parsed.GetValue(_schemas) ?? []).Select(text => ReadSchema(text, input))];
        RecordIds ids = new(parsed.GetValue(_id) ?? (files is [] ? "value" : "json:id"), parsed.GetValue(_template))
        {
            Schemas = new RegistrySchemas(files, IsGiven(parsed, _feed) ? null : $"{input}-value"),
        };
        return new Pipeline(input, parsed.GetValue(_output), ids)
        {
            InputType = Enum.Parse<DestinationType>(parsed.GetValue(_inputType) ?? "topic", ignoreCase: true),
            OutputType = Enum.Parse<DestinationType>(parsed.GetValue(_outputType) ?? "topic", ignoreCase: true),
            RoutingKey = parsed.GetValue(_routingKey) ?? "",
            Feed = ReadScript(parsed, _feed),
            Results = ReadScript(parsed, _results),
            Expected = ReadScript(parsed, _expected),
            Dependency = ReadScript(parsed, _stop) is { } stop ? (stop, ReadScript(parsed, _start)!) : null,
        };
    }

    private static bool IsGiven(ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    private static string? ReadScript(ParseResult parsed, Option<string> option) =>
        parsed.GetValue(option) is { } script
        && Tool.TryAsync("sh", ["-nc", script]).GetAwaiter().GetResult() is (not 0, var error)
            ? throw new UsageException($"{option.Name}: the command has a syntax error: {error.Trim()}")
            : parsed.GetValue(option);

    private static SchemaFile ReadSchema(string text, string? input)
    {
        SchemaFile file = !File.Exists(text) && text.Split('=', 2) is [{ Length: > 0 } subject, var path]
            ? new(path, subject)
            : input is not null ? new(text, $"{input}-value")
            : throw new UsageException("--schema FILE needs --input; or write SUBJECT=FILE");
        return File.Exists(file.Path) ? file : throw new UsageException($"--schema: {file.Path} does not exist");
    }

    private void Validate(ParseResult parsed)
    {
        Refuse(
            Has(_results) && Has(_output, _expected),
            $"{(Has(_output) ? _output : _expected).Name} conflicts with --results; to compare a table with a topic, "
            + "use --expected and --output");
        foreach (Option option in new[] { _input, _template })
            Refuse(Has(_expected) && Has(option) && !Has(_feed), $"--expected with {option.Name} needs --feed");
        Refuse(
            !Has(_input, _feed, _expected) || !Has(_output, _results),
            "checking records needs --input and --output; --feed or --expected can replace the first, and --results "
            + "the second");
        foreach (Option<string> option in new[] { _input, _output, _feed, _results, _expected, _stop, _start })
            Refuse(parsed.GetValue(option)?.Trim() == "", $"{option.Name} is empty");

        Refuse(Has(_stop) != Has(_start), "give both --stop-dependency and --start-dependency");
        bool isExchange = parsed.GetValue(_inputType) == "exchange";
        Refuse(Has(_inputType) && !Has(_input), "--input-type needs --input");
        Refuse(Has(_outputType) && !Has(_output), "--output-type needs --output");
        Refuse(Has(_routingKey) && !isExchange, "--routing-key needs --input-type exchange");
        Refuse(
            Has(_input) && !isExchange && parsed.GetValue(_input) == parsed.GetValue(_output),
            "checking records needs --input and --output, with different names");
        Refuse(
            Has(_template) && UserCommand.IdPlaceholder().IsMatch(parsed.GetValue(_feed) ?? ""),
            "--template has no effect if --feed contains {id}; write the value in the command");
        foreach (Option<string> option in new[] { _input, _routingKey })
        {
            Refuse(
                Encoding.UTF8.GetByteCount(parsed.GetValue(option) ?? "") > byte.MaxValue,
                $"{option.Name} has more than {byte.MaxValue} bytes");
        }

        bool Has(params Option[] options) => Array.Exists(options, option => IsGiven(parsed, option));

        static void Refuse(bool isInvalid, string message)
        {
            if (isInvalid)
                throw new UsageException(message);
        }
    }
}
