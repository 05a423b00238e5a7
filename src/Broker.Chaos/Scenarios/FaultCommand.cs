using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Client;

namespace Broker.Chaos.Scenarios;

/// <summary>
/// A scenario's command: a shell script, or a program with arguments. Values from the cluster reach it as environment
/// variables or as whole arguments, so no shell parses them.
/// </summary>
/// <param name="Words">The program and its arguments; for a script, only its text.</param>
internal sealed partial record FaultCommand(IReadOnlyList<string> Words, bool IsScript)
{
    private const string Prefix = "CHAOS_";

    private static readonly string[] Variables = [.. VariablesFor("", null).Keys];

    public static Dictionary<string, string?> VariablesFor(string fault, BrokerDescription? broker) => new()
    {
        [Prefix + "FAULT"] = fault,
        [Prefix + "BROKER_ID"] = $"{broker?.Id.Value}",
        [Prefix + "BROKER_HOST"] = broker?.Address.Host ?? "",
        [Prefix + "BROKER_PORT"] = $"{broker?.Address.Port}",
        [Prefix + "BROKER_RACK"] = broker?.Rack ?? "",
    };

    public bool UsesBroker => Words.Any(word => word.Contains(Prefix + "BROKER_", StringComparison.Ordinal));

    public string[] ToArguments(Dictionary<string, string?> variables) => IsScript
        ? ["sh", "-ec", Words[0]]
        : [.. Words.Select(word => WholeVariable(word) is not { } name ? word
            : variables.GetValueOrDefault(name) ?? Environment.GetEnvironmentVariable(name) ?? "")];

    /// <summary>The mistakes that show without running the command.</summary>
    public IEnumerable<string> FindMistakes()
    {
        foreach (string word in Words)
        {
            foreach (string name in Variable().Matches(word).Select(match => match.Groups["name"].Value).Distinct())
            {
                bool isOurs = name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase);
                bool isSet = Variables.Contains(name) || Environment.GetEnvironmentVariable(name) is not null;
                if (!IsScript && WholeVariable(word) is null)
                    yield return $"${name} is only part of an argument; write the command as one string, for sh";
                else if (!isSet && (isOurs || !IsScript) && !word.Contains($"{name}=", StringComparison.Ordinal))
                    yield return $"${name} is not set; the variables are {string.Join(", ", Variables)}";
            }
        }

        if (!IsScript && WholeVariable(Words[0]) is null && !Tool.Exists(Words[0]))
            yield return $"'{Words[0]}' is not an executable file or a program on the PATH";
        if (IsScript && Tool.TryAsync("sh", ["-nc", Words[0]]).GetAwaiter().GetResult() is (not 0, var output))
            yield return $"the command has a syntax error: {output.Trim()}";
    }

    public override string ToString() => IsScript ? Words[0].Trim() : $"[{string.Join(", ", Words)}]";

    private static string? WholeVariable(string word) =>
        Variable().Match(word) is { Success: true } match && match.Length == word.Length
            ? match.Groups["name"].Value
            : null;

    [GeneratedRegex(@"\$(?:\{(?<name>[A-Za-z_]\w*)\}|(?<name>[A-Za-z_]\w*))")]
    private static partial Regex Variable();
}
