using System.Globalization;
using System.Text;

namespace Broker.Server.Queues.Selectors;

internal enum TokenKind
{
    End,

    /// <summary>An operator, or a keyword in capitals.</summary>
    Symbol,
    Identifier,
    String,
    Number,
}

internal readonly record struct Token(TokenKind Kind, string Text, int Position);

/// <summary>Splits a selector into tokens.</summary>
internal sealed class SelectorLexer(string text)
{
    private static readonly string[] Keywords =
        ["AND", "BETWEEN", "ESCAPE", "FALSE", "IN", "IS", "LIKE", "NOT", "NULL", "OR", "TRUE"];

    private int _at;

    public static FormatException Invalid(string problem, int position) =>
        new($"The selector is invalid at position {position + 1}: {problem}.");

    /// <summary>The long or double that a Java literal stands for.</summary>
    public static object NumberOf(Token token, bool isNegative)
    {
        string literal = token.Text.ToUpperInvariant(), digits = literal.EndsWith('L') ? literal[..^1] : literal;
        try
        {
            if (digits.StartsWith("0X", StringComparison.Ordinal))
                return Convert.ToInt64(digits[2..], 16) * (isNegative ? -1 : 1);
            if (digits.All(char.IsAsciiDigit) && digits[0] == '0')
                return Convert.ToInt64(digits, 8) * (isNegative ? -1 : 1);
            if (digits.All(char.IsAsciiDigit))
                return long.Parse(isNegative ? "-" + digits : digits, CultureInfo.InvariantCulture);

            double value = literal[^1] == 'F'
                ? float.Parse(literal[..^1], NumberStyles.Float, CultureInfo.InvariantCulture)
                : double.Parse(
                    literal[^1] == 'D' ? literal[..^1] : literal, NumberStyles.Float, CultureInfo.InvariantCulture);
            return isNegative ? -value : value;
        }
        catch (Exception failure) when (failure is FormatException or OverflowException or ArgumentException)
        {
            throw Invalid($"{token.Text} is not a number", token.Position);
        }
    }

    public Token Next()
    {
        while (char.IsWhiteSpace(Peek()))
            _at++;
        int start = _at;
        if (_at == text.Length)
            return new(TokenKind.End, "", start);

        char first = text[_at++];
        if (first is '\'' or '"')
            return new(first == '"' ? TokenKind.Identifier : TokenKind.String, Quoted(first, start), start);
        if (char.IsAsciiDigit(first) || (first == '.' && char.IsAsciiDigit(Peek())))
        {
            bool isHex = Peek() is 'x' or 'X';
            while (char.IsAsciiLetterOrDigit(Peek()) || Peek() == '.'
                || (Peek() is '+' or '-' && text[_at - 1] is 'e' or 'E' && !isHex))
            {
                _at++;
            }

            return new(TokenKind.Number, text[start.._at], start);
        }

        if (char.IsLetter(first) || first is '_' or '$')
        {
            while (char.IsLetterOrDigit(Peek()) || Peek() is '_' or '$')
                _at++;
            string word = text[start.._at];
            string? keyword = Array.Find(Keywords, each => each.Equals(word, StringComparison.OrdinalIgnoreCase));
            return new(keyword is null ? TokenKind.Identifier : TokenKind.Symbol, keyword ?? word, start);
        }

        if ((first, Peek()) is ('<', '>' or '=') or ('>', '='))
            _at++;
        return "=<>+-*/(),".Contains(first)
            ? new(TokenKind.Symbol, text[start.._at], start)
            : throw Invalid($"unexpected '{first}'", start);
    }

    private char Peek() => _at < text.Length ? text[_at] : '\0';

    private string Quoted(char quote, int start)
    {
        var content = new StringBuilder();
        while (_at < text.Length)
        {
            char next = text[_at++];
            if (next == quote && Peek() != quote)
                return content.ToString();
            _at += next == quote ? 1 : 0;
            content.Append(next);
        }

        throw Invalid("the closing quote is missing", start);
    }
}
