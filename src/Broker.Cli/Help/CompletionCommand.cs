using System.CommandLine;

namespace Broker.Cli.Help;

/// <summary>
/// <c>broker completion</c>: prints a script that asks the parser for suggestions, and so fits every release.
/// </summary>
internal sealed class CompletionCommand : Command
{
    // The parser suggests all names that contain the current word. Without a suggestion, the shell completes files.
    private const string Bash = """
        _broker() {
            local line=${COMP_LINE:0:COMP_POINT} word
            line=${line#* }
            COMPREPLY=()
            while IFS= read -r word; do
                if [[ -n $word && $word == "${line##* }"* && $word != /* ]]; then COMPREPLY+=("$word"); fi
            done < <("${COMP_WORDS[0]}" "[suggest:${#line}]" "$line" 2>/dev/null)
        }
        complete -o default -F _broker broker
        """;

    private const string Zsh = """
        _broker() {
            local line="${words[2,CURRENT]}"
            compadd -- ${${(f)"$($words[1] "[suggest:${#line}]" "$line" 2>/dev/null)"}:#/*} || _files
        }
        compdef _broker broker
        """;

    private const string Fish = """
        function __broker_complete
            set -l line (commandline --current-process --cut-at-cursor | string replace --regex '^\s*\S+\s' '')
            broker "[suggest:"(string length -- "$line")"]" "$line" 2>/dev/null | string match --invert '/*'
        end
        complete --command broker --arguments '(__broker_complete)'
        """;

    private readonly Argument<Shell> _shell = new("shell") { Description = "The shell that loads the script" };

    public CompletionCommand()
        : base("completion", "Print a script for tab completion; load it with: source <(broker completion bash)")
    {
        Arguments.Add(_shell);
        SetAction(parsed => parsed.InvocationConfiguration.Output.WriteLine(ScriptFor(parsed.GetValue(_shell))));
    }

    private enum Shell
    {
        Bash,
        Zsh,
        Fish,
    }

    private static string ScriptFor(Shell shell) => shell switch
    {
        Shell.Bash => Bash,
        Shell.Zsh => Zsh,
        Shell.Fish => Fish,
        _ => throw new UsageException("use bash, zsh or fish"),
    };
}
