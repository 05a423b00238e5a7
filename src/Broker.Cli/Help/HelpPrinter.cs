using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Broker.Cli.Help;

/// <summary>The commands for one kind of task.</summary>
internal sealed record HelpSection(string Title, Command[] Commands);

/// <summary>Prints the overview of all commands, or a command's options and examples.</summary>
internal sealed class HelpPrinter(HelpSection[] sections) : SynchronousCommandLineAction
{
    private const string Conventions = """
        `broker help COMMAND` shows a command's options and examples, and `broker --version` the version.
        Commands connect to the cluster of `broker dev`, unless -b HOST:PORT or --profile NAME selects another one.
        `broker status` is short for `broker cluster status`.
        """;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        (Command command, TextWriter output) =
            (parseResult.CommandResult.Command, parseResult.InvocationConfiguration.Output);
        if (command is RootCommand)
        {
            PrintOverview(command, output);
            return 0;
        }

        new HelpAction().Invoke(parseResult);
        output.WriteLine("Examples:");
        foreach (string example in CommandExamples.Of(command))
            output.WriteLine($"  {example}");
        return 0;
    }

    private void PrintOverview(Command root, TextWriter output)
    {
        int width = root.Subcommands.Max(each => each.Name.Length);
        output.WriteLine($"{root.Description}\n\nUsage:\n  broker COMMAND [options]");
        foreach ((string title, Command[] commands) in sections)
        {
            output.WriteLine($"\n{title}:");
            foreach (Command command in commands)
                output.WriteLine($"  {command.Name.PadRight(width)}  {command.Description}");
        }

        output.WriteLine($"\n{Conventions}");
    }
}
