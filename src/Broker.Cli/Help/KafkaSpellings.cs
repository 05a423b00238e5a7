using System.CommandLine;
using System.CommandLine.Parsing;

namespace Broker.Cli.Help;

/// <summary>Tells a user of Kafka's scripts how an option of those is written here.</summary>
internal static class KafkaSpellings
{
    /// <summary>A replacement applies only to the commands that have its option.</summary>
    private static readonly (string Kafka, string Replacement)[] Options =
    [
        ("--from-beginning", "--from earliest"),
        ("--offset", "--from OFFSET"),
        ("--max-messages", "--count N"),
        ("--num-records", "--count N"),
        ("--messages", "--count N"),
        ("--throughput", "--rate N"),
        ("--broker-list", "--bootstrap-server HOST:PORT"),
        ("--bootstrap-servers", "--bootstrap-server HOST:PORT"),
        ("--bootstrap-controller", "--bootstrap-server HOST:PORT"),
        ("--zookeeper", "--bootstrap-server HOST:PORT"),
        ("--consumer.config", "--profile FILE"),
        ("--producer.config", "--profile FILE"),
        ("--property", "--key-separator TEXT for keys"),
        ("--request-required-acks", "--acks VALUE"),
        ("--compression-codec", "--compression CODEC"),
        ("--add-config", "--config NAME=VALUE"),
        ("--to-earliest", "--to earliest"),
        ("--to-latest", "--to latest"),
        ("--to-offset", "--to OFFSET"),
        ("--to-datetime", "--to TIME"),
        ("--by-duration", "--to AGE, such as --to 2h"),
        ("--allow-principal", "--principal NAME"),
        ("--deny-principal", "--principal NAME --deny"),
        ("--allow-host", "--host ADDRESS"),
        ("--resource-pattern-type", "--prefixed"),
    ];

    /// <summary>The hint for the first option that the command lacks and Kafka has, or null.</summary>
    public static string? HintFor(ParseResult parsed)
    {
        Command command = parsed.CommandResult.Command;
        IEnumerable<Token> arguments = parsed.CommandResult.Children.OfType<ArgumentResult>()
            .SelectMany(each => each.Tokens);
        return parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
            .Where(token => parsed.UnmatchedTokens.Contains(token.Value) || arguments.Contains(token))
            .Select(token => token.Value.Split('=')[0])
            .Where(option => option.StartsWith("--", StringComparison.Ordinal))
            .Select(option => RemedyFor(command, option) is { } remedy ? $"unknown option {option}; {remedy}" : null)
            .FirstOrDefault(hint => hint is not null);
    }

    private static string? RemedyFor(Command command, string option)
    {
        string name = option == "--reset-offsets" ? "reset" : option[2..];
        if (command.Subcommands.FirstOrDefault(each => each.Name == name) is { } subcommand)
            return $"use the command, as in: {CommandExamples.Of(subcommand).First()}";
        if (command.Arguments.Any(each => each.Name == name))
            return $"give the {name} as an argument, as in: {CommandExamples.Of(command).First()}";
        if (option == "--execute" && command.Options.Any(each => each is { Name: "--yes", Hidden: false }))
            return "use --yes";
        if (option == "--execute" && command.Options.Any(each => each.Name == "--dry-run"))
            return "leave it out, or use --dry-run to change nothing";
        return Options.FirstOrDefault(each => each.Kafka == option).Replacement is { } replacement
            && command.Options.Any(each => each.Name == replacement.Split(' ')[0])
            ? $"use {replacement}"
            : null;
    }
}
