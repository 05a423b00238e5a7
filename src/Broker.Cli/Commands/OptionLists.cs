using System.CommandLine;

namespace Broker.Cli.Commands;

/// <summary>Adds several options to a command, and finds them by name.</summary>
internal static class OptionLists
{
    // Do not pass Options.Add as a delegate. The Native AOT compiler of .NET 10 can compile a delegate to a method of a
    // generic interface into code that aborts the process.
    public static void AddAll(this IList<Option> list, params Option[] options)
    {
        foreach (Option option in options)
            list.Add(option);
    }

    /// <summary>The default if the command has no option with this name or alias.</summary>
    public static T? ValueOf<T>(this ParseResult parsed, string name) =>
        parsed.CommandResult.Command.Options.FirstOrDefault(each => each.Name == name || each.Aliases.Contains(name))
            is Option<T> option
            ? parsed.GetValue(option)
            : default;
}
