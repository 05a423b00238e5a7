using System.CommandLine;

namespace Broker.Cli.Tests.Contracts;

/// <summary>The commands of the executable, with their arguments and options.</summary>
internal static class CommandList
{
    public static IEnumerable<(string Name, Command Command)> All() => Below("", CommandTree.Create());

    public static IEnumerable<string> Lines() =>
        from each in All()
        from line in Describe(each.Command)
        select $"{each.Name} {line}".TrimEnd();

    private static IEnumerable<(string, Command)> Below(string prefix, Command parent) =>
        from command in parent.Subcommands
        from name in command.Aliases.Prepend(command.Name)
        from each in Below($"{prefix}{name} ", command).Prepend((prefix + name, command))
        select each;

    private static IEnumerable<string> Describe(Command command) =>
    [
        "",
        .. command.Arguments.Select((argument, index) => $"<{index + 1}:{argument.Name}>"),
        .. command.Options.SelectMany(option => option.Aliases.Prepend(option.Name)),
        .. command.Options.SelectMany(option => Choices(option.ValueType).Select(name => $"{option.Name} {name}")),
    ];

    private static IEnumerable<string> Choices(Type type) =>
        (type.GetElementType() ?? Nullable.GetUnderlyingType(type) ?? type) is { IsEnum: true } choices
            ? Enum.GetNames(choices).Select(name => name.ToLowerInvariant())
            : [];
}
