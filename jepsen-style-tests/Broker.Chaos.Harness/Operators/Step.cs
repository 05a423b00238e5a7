namespace Broker.Chaos.Harness.Operators;

/// <summary>
/// One line of a sequence: <c>VERB NAME [OPTION[=VALUE]]... [+load] [+fault]</c>. Every step is valid in every state,
/// so any part of a sequence can run.
/// </summary>
internal sealed record Step(string Text)
{
    public const string Load = "+load";
    public const string Fault = "+fault";

    /// <summary>Precedes every name in the cluster.</summary>
    public string Prefix { get; init; } = "";

    public string[] Words => Text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public string Verb => Words[0];

    public string Name => Prefix + Words[1];

    public string DefaultDeadLetters => Name + ".dlq";

    /// <summary>The resources that the step may change.</summary>
    public string[] Names =>
    [
        .. new[] { Name, NameOf("dlq"), NameOf("as"), NameOf("and") }.OfType<string>()
            .SelectMany(name => new[] { name, name + ".dlq" }),
    ];

    /// <exception cref="FormatException">A step has an unknown verb, or no name.</exception>
    public static Step[] Parse(string sequence) => Parse(sequence, [.. OperatorAction.All.Select(each => each.Verb)]);

    /// <inheritdoc cref="Parse(string)"/>
    public static Step[] Parse(string sequence, string[] verbs) =>
    [
        .. from text in sequence.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
           let step = new Step(text)
           select step.Words.Length > 1 && verbs.Contains(step.Verb)
               ? step
               : throw new FormatException(
                   $"'{text}' is not a step; use a name after one of {string.Join(", ", verbs)}"),
    ];

    public static string Format(IEnumerable<Step> steps) => string.Join("; ", steps);

    public bool Has(string option) => Words.Skip(2).Contains(option);

    public string? ValueOf(string option) =>
        Words.Select(word => word.Split('=')).FirstOrDefault(pair => pair.Length == 2 && pair[0] == option)?[1];

    public string? NameOf(string option) => ValueOf(option) is { } value ? Prefix + value : null;

    public override string ToString() => Text;
}
