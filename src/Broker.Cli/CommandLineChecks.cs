using System.CommandLine;
using System.CommandLine.Parsing;

namespace Broker.Cli;

/// <summary>Rejects, for every command, the mistakes that the parser accepts.</summary>
internal static class CommandLineChecks
{
    public static void Validate(ParseResult parsed, string[] args)
    {
        // The parser takes an unknown option for an argument: `topic create --typo` would create that topic.
        Token[] unescaped = [.. parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)];
        foreach (Token token in parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(each => each.Tokens))
        {
            if (token.Value is ['-', '-', ..] or ['-', _] && unescaped.Contains(token))
                throw new UsageException($"unknown option {token.Value}; see --help, or put -- before such a name");
        }

        string[] dryRuns =
        [
            .. parsed.CommandResult.Command.Options.Where(each => each.Name is "--dry-run" or "--plan")
                .SelectMany(each => each.Aliases.Append(each.Name)).Intersect(args),
        ];
        foreach (OptionResult option in parsed.CommandResult.Children.OfType<OptionResult>())
        {
            // After an empty shell variable, it takes the next option for the value, and so would make a real change.
            if (option.Tokens.FirstOrDefault(each => dryRuns.Contains(each.Value)) is { Value: var next })
            {
                string name = option.Option.Name;
                throw new UsageException($"{name} has no value before {next}; if that is the value, use {name}={next}");
            }

            // It also converts any number to an enum.
            object? value = option.GetValueOrDefault<object>();
            foreach (Enum choice in (value as Array ?? new[] { value }).OfType<Enum>())
            {
                string names = string.Join(", ", Enum.GetNames(choice.GetType())).ToLowerInvariant();
                if (!Enum.IsDefined(choice.GetType(), choice))
                    throw new UsageException($"{option.Option.Name} {choice}: use one of {names}");
            }
        }
    }
}
