using System.CommandLine;
using Broker.Interop.Tests.Manual;
using Xunit;

namespace Broker.Cli.Tests.Reference;

/// <summary>Parses <c>broker</c> commands without running them. The Documented suite compiles this file too.</summary>
internal static class CommandSyntax
{
    public static IEnumerable<string> ErrorsIn(IEnumerable<CodeBlock> blocks)
    {
        RootCommand root = CommandTree.Create();
        (string Id, string[] Arguments)[] commands =
        [
            .. from block in blocks
               where block.Language == CodeBlock.Shell
               from arguments in ShellCommands.Find(block.Text)
               select (block.Id, arguments.Where(each => each != "$@").ToArray()),
        ];
        Assert.NotEmpty(commands);
        return
            from command in commands
            from error in ErrorsOf(root, command.Arguments)
            select $"{command.Id}: broker {string.Join(' ', command.Arguments)}: {error}";
    }

    public static IEnumerable<string> ErrorsOf(RootCommand root, string[] arguments)
    {
        ParseResult parsed = CommandLine.Parse(root, arguments);
        try
        {
            if (parsed.Errors.Count == 0)
                CommandLineChecks.Validate(parsed, arguments);
            return parsed.Errors.Select(error => error.Message);
        }
        catch (UsageException e)
        {
            return [e.Message];
        }
    }
}
