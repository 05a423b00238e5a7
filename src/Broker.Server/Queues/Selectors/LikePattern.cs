namespace Broker.Server.Queues.Selectors;

/// <summary>
/// Matches a LIKE pattern in one pass, without backtracking. Bit n of the state is set while the text so far matches
/// the pattern's first n characters, not counting <c>%</c>.
/// </summary>
internal sealed class LikePattern
{
    public const int MaxLength = 127;

    private readonly Dictionary<char, UInt128> _literals = [];
    private readonly UInt128 _anyCharacter;
    private readonly UInt128 _repeats;
    private readonly UInt128 _last = UInt128.One;

    public LikePattern(string pattern, char? escape, int position)
    {
        if (pattern.Length > MaxLength)
            throw SelectorLexer.Invalid($"a LIKE pattern has at most {MaxLength} characters", position);

        for (int i = 0; i < pattern.Length; i++)
        {
            bool isEscaped = pattern[i] == escape;
            if (isEscaped && ++i == pattern.Length)
                throw SelectorLexer.Invalid("the pattern ends with its escape character", position);
            if (pattern[i] == '%' && !isEscaped)
            {
                _repeats |= _last;
                continue;
            }

            _last <<= 1;
            if (pattern[i] == '_' && !isEscaped)
                _anyCharacter |= _last;
            else
                _literals[pattern[i]] = _literals.GetValueOrDefault(pattern[i]) | _last;
        }
    }

    public bool Matches(string text)
    {
        UInt128 state = UInt128.One;
        for (int i = 0; i < text.Length && state != UInt128.Zero; i++)
            state = ((state << 1) & (_literals.GetValueOrDefault(text[i]) | _anyCharacter)) | (state & _repeats);
        return (state & _last) != UInt128.Zero;
    }
}
