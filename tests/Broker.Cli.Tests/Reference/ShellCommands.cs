using System.Text.RegularExpressions;

namespace Broker.Cli.Tests.Reference;

/// <summary>Finds the <c>broker</c> commands in a shell script without running it.</summary>
internal static class ShellCommands
{
    // A command substitution nests, a word may have quoted parts, and a redirection is no argument.
    private const string Substitution = @"\$\((?<inner>(?>[^()]+|\((?<depth>)|\)(?<-depth>))*(?(depth)(?!)))\)";
    private const string Word = $@"(?:'[^']*'|""(?:\\.|{Substitution}|[^""])*""|\\.|{Substitution}|[^\s|&;()<>'""])+";
    private const string Token = $@"#.*|\d*[<>]+&?\s*{Word}|(?<end>[\n|&;()])|(?<word>{Word})";

    /// <summary>Words after which a command begins.</summary>
    private static readonly string[] Prefixes =
        ["{", "!", "do", "then", "else", "if", "until", "while", "time", "exec", "env", "nohup"];

    /// <summary>The arguments of each command. Variables and substitutions stay as they are written.</summary>
    public static IEnumerable<string[]> Find(string script)
    {
        List<string> words = [];
        foreach (Match token in Regex.Matches(script.Replace("\\\n", " ") + "\n", Token))
        {
            foreach (string[] inner in token.Groups["inner"].Captures.SelectMany(each => Find(each.Value)))
                yield return inner;
            if (token.Groups["word"].Success)
                words.Add(Regex.Replace(token.Value, @"'([^']*)'|""((?:\\.|[^""])*)""|\\(.)", "$1$2$3"));
            if (!token.Groups["end"].Success)
                continue;
            foreach (string[] arguments in In([.. words.SkipWhile(IsPrefix)]))
                yield return arguments;
            words.Clear();
        }
    }

    private static bool IsPrefix(string word) => Prefixes.Contains(word) || Regex.IsMatch(word, @"^\w+=");

    private static bool IsBroker(string word) => Regex.IsMatch(word, @"^(\./|(\S*/)?(scripts|dist|bin)/)?broker$");

    private static IEnumerable<string[]> In(string[] words) => words switch
    {
        [var program, .. var arguments] when IsBroker(program) => [arguments],
        ["scripts/run", .. var arguments] => [["dev", .. arguments]],
        ["dotnet", ..] when words.Contains("src/Broker.Cli") => [[.. words.SkipWhile(each => each != "--").Skip(1)]],
        ["docker", "run", ..] when Array.FindIndex(words, IsImage) is > 0 and var image => [words[(image + 1)..]],
        ["runuser" or "kubectl", ..] => In([.. words.SkipWhile(word => word != "--").Skip(1)]),
        ["ssh", ..] => Find(string.Join(' ', AfterOptions(words, "iJloFp").Skip(1))),
        ["sudo", ..] => In([.. AfterOptions(words, "ug").SkipWhile(IsPrefix)]),
        _ => [],
    };

    private static bool IsImage(string word) => Regex.IsMatch(word, @"^broker:\d");

    /// <param name="valued">The letters of the program's options that take a value.</param>
    private static string[] AfterOptions(string[] words, string valued)
    {
        int next = 1;
        while (next < words.Length && words[next] is ['-', ..] option)
            next += option is [_, var letter] && valued.Contains(letter) ? 2 : 1;
        return [.. words.Skip(next)];
    }
}
