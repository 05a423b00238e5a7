using System.CommandLine;

namespace Broker.Cli.Commands;

/// <summary>Adds several options to a command.</summary>
internal static class OptionLists
{
    // Do not pass Options.Add as a delegate. The Native AOT compiler of .NET 10 can compile a delegate to a method of a
    // generic interface into code that aborts the process.
    public static void AddAll(this IList<Option> list, params Option[] options)
    {
        foreach (Option option in options)
            list.Add(option);
    }
}
