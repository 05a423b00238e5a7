namespace Broker.Server.Groups.Consumer;

/// <summary>
/// Matches whole topic names by Thompson's construction, which visits each state at most once per character. It is
/// built in microseconds and need not be kept; .NET's automaton takes milliseconds and far more memory. Not
/// thread-safe.
/// </summary>
internal sealed class PatternAutomaton
{
    /// <summary>Of the expression's parts, with its repetitions written out.</summary>
    private const int MaxParts = TopicPattern.MaxLength + 1000;
    private const int Accepting = 0;

    private readonly List<State> _states = [new(null, [])];
    private readonly int _start;
    private readonly long[] _visitedIn;
    private Stack<int> _current = [];
    private Stack<int> _following = [];
    private long _step;
    private int _parts;

    /// <exception cref="NotSupportedException">The expression is too large.</exception>
    public PatternAutomaton(PatternNode expression)
    {
        _start = Add(expression, Accepting);
        _visitedIn = new long[_states.Count];
    }

    public int StateCount => _states.Count;

    public bool IsMatch(string name)
    {
        _current.Push(_start);
        for (int position = 0; _current.Count > 0; position++)
        {
            Advance(name, position);
            if (position == name.Length)
                return _visitedIn[Accepting] == _step;
            (_current, _following) = (_following, _current);
        }

        return false;
    }

    private static bool Holds(char anchor, string name, int position) => anchor switch
    {
        'A' => position == 0,
        'z' => position == name.Length,
        _ => IsWord(name, position - 1) != IsWord(name, position) == (anchor == 'b'),
    };

    private static bool IsWord(string name, int at) =>
        (uint)at < name.Length && (char.IsAsciiLetterOrDigit(name[at]) || name[at] == '_');

    /// <summary>Empties the current states, and collects those that follow the character at a position.</summary>
    private void Advance(string name, int position)
    {
        UInt128 character = position < name.Length && char.IsAscii(name[position]) ? UInt128.One << name[position] : 0;
        _step++;
        while (_current.TryPop(out int index))
        {
            if (_visitedIn[index] == _step)
                continue;
            _visitedIn[index] = _step;
            (PatternNode? test, int[] next) = _states[index];
            if (test is PatternNode.Character wanted)
            {
                if ((wanted.Members & character) != 0)
                    _following.Push(next[0]);
            }
            else if (test is not PatternNode.Anchor anchor || Holds(anchor.Kind, name, position))
            {
                foreach (int target in next)
                    _current.Push(target);
            }
        }
    }

    /// <summary>Adds the states that match a node and then continue at another state. Returns the first.</summary>
    private int Add(PatternNode node, int next) => ++_parts > MaxParts ? throw new NotSupportedException() : node switch
    {
        PatternNode.Repetition repetition => AddRepetition(repetition, next),
        PatternNode.Choice choice => AddFork([.. choice.Alternatives.Select(each => AddSequence(each, next))]),
        _ => Add(new State(node, [next])),
    };

    private int AddSequence(List<PatternNode> parts, int next)
    {
        _parts++;
        for (int i = parts.Count - 1; i >= 0; i--)
            next = Add(parts[i], next);
        return next;
    }

    private int AddRepetition(PatternNode.Repetition repetition, int next)
    {
        int first = next;
        if (repetition.Max is null)
        {
            int[] loop = [next, next];
            first = AddFork(loop);
            loop[0] = Add(repetition.Body, first);
        }

        for (int i = repetition.Min; i < repetition.Max; i++)
            first = AddFork([Add(repetition.Body, first), next]);
        for (int i = 0; i < repetition.Min; i++)
            first = Add(repetition.Body, first);
        return first;
    }

    private int AddFork(int[] targets) => Add(new State(null, targets));

    private int Add(State state)
    {
        _states.Add(state);
        return _states.Count - 1;
    }

    /// <param name="Test">A character to consume, an anchor to check, or null to continue at once.</param>
    private readonly record struct State(PatternNode? Test, int[] Next);
}
