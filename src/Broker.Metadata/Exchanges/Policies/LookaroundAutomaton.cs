using System.Text.RegularExpressions;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>
/// Matches a regular expression with lookarounds, which .NET can do only by backtracking. This is Thompson's
/// construction, and one further pass over the name finds all positions at which a lookaround holds. A match so visits
/// each state at most once per position. Thread-safe.
/// </summary>
internal sealed class LookaroundAutomaton
{
    /// <summary>Of the expression's parts, with its repetitions written out.</summary>
    private const int MaxParts = 500;
    private const int Accepting = 0;

    private readonly List<State> _states = [new Fork([])];
    private readonly Dictionary<string, Symbol> _symbols = [];
    private readonly int _start;
    private int _parts;

    /// <exception cref="ArgumentException">It is not a regular expression.</exception>
    /// <exception cref="NotSupportedException">It is too large, or needs backtracking.</exception>
    public LookaroundAutomaton(string expression) =>
        _start = Add(PatternSyntax.Parse(expression), Accepting, isBackward: false);

    /// <summary>Whether it matches any part of the name.</summary>
    public bool IsMatch(string name) => FindEnds(_start, isBackward: false, name, []).Contains(true);

    /// <summary>Adds the states that match a node and then continue at another state. Returns the first.</summary>
    private int Add(PatternNode node, int next, bool isBackward)
    {
        CountPart();
        return node switch
        {
            PatternNode.Character character => Add(new Step(SymbolOf(character.Expression), next)),
            PatternNode.Anchor anchor => Add(new Boundary(SymbolOf(anchor.Expression), next)),
            PatternNode.Repetition repetition => AddRepetition(repetition, next, isBackward),
            PatternNode.Choice choice => Add(new Fork(Array.ConvertAll(choice.Alternatives, AddSequence))),

            // A lookahead holds where a backward match of its body ends.
            PatternNode.Lookaround look =>
                Add(new Condition(Add(look.Body, Accepting, look.IsAhead), look.IsAhead, look.IsNegative, next)),
            _ => throw new NotSupportedException(),
        };

        int AddSequence(PatternNode[] parts)
        {
            CountPart();
            return (isBackward ? parts : Enumerable.Reverse(parts))
                .Aggregate(next, (after, part) => Add(part, after, isBackward));
        }
    }

    private int AddRepetition(PatternNode.Repetition repetition, int next, bool isBackward)
    {
        int first = next;
        if (repetition.Max is null)
        {
            first = Add(new Fork([]));
            Fork loop = new([Add(repetition.Body, first, isBackward), next]);
            _states[first] = loop;
        }

        for (int i = repetition.Min; i < repetition.Max; i++)
            first = Add(new Fork([Add(repetition.Body, first, isBackward), next]));
        for (int i = 0; i < repetition.Min; i++)
            first = Add(repetition.Body, first, isBackward);
        return first;
    }

    private int Add(State state)
    {
        _states.Add(state);
        return _states.Count - 1;
    }

    private void CountPart()
    {
        if (++_parts > MaxParts)
            throw new NotSupportedException();
    }

    private Symbol SymbolOf(string expression) =>
        _symbols.TryGetValue(expression, out Symbol? known) ? known : _symbols[expression] = new(expression);

    /// <summary>For each position, whether a match that begins anywhere ends there.</summary>
    /// <param name="passes">The results so far for this name, by their first states.</param>
    private bool[] FindEnds(int start, bool isBackward, string name, Dictionary<int, bool[]> passes)
    {
        if (passes.TryGetValue(start, out bool[]? ends))
            return ends;
        ends = passes[start] = new bool[name.Length + 1];
        int[] visitedIn = new int[_states.Count];
        (Stack<int> current, Stack<int> following) = ([], []);
        for (int round = 1; round <= ends.Length; round++)
        {
            int position = isBackward ? ends.Length - round : round - 1;
            int read = isBackward ? position - 1 : position;
            current.Push(start);
            while (current.TryPop(out int index))
            {
                if (visitedIn[index] == round)
                    continue;
                visitedIn[index] = round;
                switch (_states[index])
                {
                    case Step step when round < ends.Length && step.Symbol.Accepts(name, read):
                        following.Push(step.Next);
                        break;
                    case Boundary boundary when boundary.Symbol.IsAt(name, position):
                        current.Push(boundary.Next);
                        break;
                    case Condition it when FindEnds(it.Start, it.IsAhead, name, passes)[position] != it.IsNegative:
                        current.Push(it.Next);
                        break;
                    case Fork fork:
                        foreach (int target in fork.Targets)
                            current.Push(target);
                        break;
                }
            }

            ends[position] = visitedIn[Accepting] == round;
            (current, following) = (following, current);
        }

        return ends;
    }

    private abstract record State;

    private sealed record Step(Symbol Symbol, int Next) : State;

    private sealed record Boundary(Symbol Symbol, int Next) : State;

    private sealed record Condition(int Start, bool IsAhead, bool IsNegative, int Next) : State;

    private sealed record Fork(int[] Targets) : State;

    /// <summary>One character or anchor, which .NET interprets.</summary>
    private sealed class Symbol
    {
        private const int AsciiCount = 128;

        private readonly Regex _expression;
        private readonly bool[] _ascii;

        public Symbol(string expression)
        {
            _expression = new(@"\G" + expression, RegexOptions.CultureInvariant);
            _ascii = [.. Enumerable.Range(0, AsciiCount).Select(code => IsAt($"{(char)code}", 0))];
        }

        public bool IsAt(string name, int position) => _expression.IsMatch(name, position);

        public bool Accepts(string name, int position) =>
            name[position] < AsciiCount ? _ascii[name[position]] : IsAt(name, position);
    }
}
