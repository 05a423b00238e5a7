using System.CommandLine;
using System.CommandLine.Completions;
using Broker.Cli.Commands;
using static Broker.Cli.Tests.Reference.Markdown;

namespace Broker.Cli.Tests.Reference;

/// <summary>The help of every command.</summary>
internal static class CommandPage
{
    private const string Bootstrap = "--bootstrap-server";

    private static readonly RootCommand Root = CommandTree.Create();

    private static readonly string[][] ConnectionRows =
    [
        .. Root.Subcommands.OfType<ClientCommand>().First().Options
            .Where(option => option.Name is Bootstrap or "--profile").Select(Row),
    ];

    public static string Render() => Blocks(
    [
        """
        # Commands

        `broker help COMMAND` prints the same with examples, and `broker --version` prints the version.
        [Command line](cli.md) has the conventions and exit codes.
        """,
        Table(
            ["command", "purpose"],
            Root.Subcommands.Select(each => new[] { $"[`{each.Name}`](#broker-{each.Name})", $"{each.Description}" })),
        "## Connection options",
        Table(["option", "meaning"], ConnectionRows),
        .. Root.Subcommands.Select(command => Section("##", $"broker {command.Name}", command)),
    ]);

    private static string Section(string heading, string name, Command command)
    {
        string[][] rows =
            [.. command.Arguments.Select(Row), .. command.Options.Where(each => !each.Hidden).Select(Row)];
        bool connects = rows.Count(IsConnection) == ConnectionRows.Length;
        string usage = string.Join(' ', [name, "[options]", .. command.Arguments.Select(Usage)]);
        return Blocks(
        [
            $"{heading} {name}",
            $"{Text($"{command.Description}").TrimEnd('.')}."
                + (command.Aliases.Count > 0 ? $" Alias: {Code(command.Aliases)}." : "")
                + (connects ? " Takes the [connection options](#connection-options)." : ""),
            command.Arguments.Count > 0 ? $"```text\n{usage}\n```" : "",
            Table(["parameter", "meaning"], rows.Where(row => !connects || !IsConnection(row))),
            .. command.Subcommands.Select(each => Section("###", $"{name} {each.Name}", each)),
        ]);

        static bool IsConnection(string[] row) => ConnectionRows.Any(each => each.SequenceEqual(row));
    }

    private static string Usage(Argument argument)
    {
        string usage = $"<{argument.Name}>{(argument.Arity.MaximumNumberOfValues > 1 ? "..." : "")}";
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{usage}]" : usage;
    }

    private static string[] Row(Argument argument) =>
    [
        Code($"<{argument.Name}>"),
        Meaning(argument, Choices(argument), argument.HasDefaultValue ? argument.GetDefaultValue() : null),
    ];

    private static string[] Row(Option option)
    {
        bool isFlag = option.ValueType == typeof(bool) || option.ValueType == typeof(bool?);
        string[] choices = isFlag ? [] : option.HelpName?.Split('|') is [_, _, ..] listed ? listed : Choices(option);
        string value = isFlag ? "" : $" <{(choices is [] ? option.HelpName : null) ?? "value"}>";

        // The page must not depend on BROKER_BOOTSTRAP, which replaces that default.
        object? fallback = !option.HasDefaultValue ? null
            : option.Name == Bootstrap ? ClientCommand.DefaultBootstrap
            : option.GetDefaultValue();
        return
        [
            Code([option.Name + value, .. option.Aliases.Order(StringComparer.Ordinal)]),
            (option.Required ? "Required. " : "") + Meaning(option, choices, fallback),
        ];
    }

    private static string[] Choices(Symbol symbol) =>
        [.. symbol.GetCompletions(CompletionContext.Empty).Select(each => each.Label.ToLowerInvariant())];

    private static string Meaning(Symbol symbol, string[] choices, object? fallback) =>
        (symbol.Description is { } text ? $"{text.TrimEnd('.')}." : "")
        + (choices is [] ? "" : $" Values: {Code(choices)}.")
        + (fallback is null or false ? "" : $" Default: {Code(AsTyped(fallback))}.");

    private static string AsTyped(object value) => value is Enum or bool ? $"{value}".ToLowerInvariant() : $"{value}";
}
