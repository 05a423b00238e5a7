using System.CommandLine;

namespace Broker.Cli;

/// <summary>Parses the executable's arguments, including the short forms that the parser itself lacks.</summary>
internal static class CommandLine
{
    /// <summary>The options that may precede the command. Each takes one value.</summary>
    private static readonly string[] GlobalOptions =
        ["-b", "--bootstrap-server", "--profile", "--command-config", "--format"];

    // The parser would replace an argument such as @alice with the content of that file, of any size.
    public static ParseResult Parse(RootCommand root, string[] args) =>
        root.Parse(Expand(root, args), new ParserConfiguration { ResponseFileTokenReplacer = null });

    /// <summary>Moves global options after the command, and expands <c>help</c> and <c>status</c>.</summary>
    private static string[] Expand(RootCommand root, string[] args)
    {
        (List<string> words, List<string> options, List<string> help) = ([], [], []);
        Command command = root;
        int at = 0;
        for (; at < args.Length && command.Subcommands.Count > 0; at++)
        {
            string word = args[at];
            if (GlobalOptions.Contains(word) && at + 1 < args.Length)
                options.AddRange(word, args[++at]);
            else if (word.Split('=') is [var name, _, ..] && GlobalOptions.Contains(name))
                options.Add(word);
            else if (word == "help")
                help = ["--help"];
            else if (word == "status" && command == root)
                Array.ForEach(["cluster", word], name => TryEnter(name));
            else if (!TryEnter(word))
                break;
        }

        // Help for an unknown command is an error, with the parser's suggestions.
        bool isUnknown = command.Subcommands.Count > 0 && at < args.Length;
        return [.. words, .. isUnknown ? [] : help, .. options, .. args[at..]];

        bool TryEnter(string name)
        {
            if (command.Subcommands.FirstOrDefault(each => each.Name == name || each.Aliases.Contains(name))
                is not { } next)
            {
                return false;
            }

            words.Add(name);
            command = next;
            return true;
        }
    }
}
