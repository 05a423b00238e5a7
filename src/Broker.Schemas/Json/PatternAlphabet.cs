using System.Globalization;
using System.Text;

namespace Broker.Schemas;

/// <summary>
/// Makes .NET's engine match by code point. Valid text has no lone surrogates, so those 2,048 code units are free to
/// stand for the characters beyond U+FFFF: one for each group of them that the pattern does not tell apart.
/// </summary>
internal sealed class PatternAlphabet
{
    /// <summary>.NET's \b takes this letter for a word character, so the last free code unit stands for it.</summary>
    public const char DottedI = '\u0130';

    private const int FirstSurrogate = 0xD800;
    private const int LastSurrogate = 0xDFFF;
    private const int FirstPaired = 0x10000;

    /// <summary>The code points at which some range starts or ends. Null to match by code unit.</summary>
    private readonly int[]? _bounds;

    /// <summary>The code units for each interval between bounds: one, or one for each category.</summary>
    private readonly int _width;
    private readonly bool _hidesDottedI;

    public PatternAlphabet(IReadOnlyList<CharacterSet> sets, bool byCodeUnit, bool hasWordBoundary)
    {
        _width = sets.Any(set => set.Categories != 0) ? UnicodeProperties.Categories.Length : 1;
        int[] bounds =
        [
            .. sets.SelectMany(set => set.Ranges).SelectMany(range => new[] { range.First, range.Last + 1 })
                .Append(FirstPaired).Where(at => at is >= FirstPaired and <= CharacterSet.MaxCodePoint)
                .Distinct().Order(),
        ];
        _bounds = byCodeUnit || bounds.Length * _width > LastSurrogate - FirstSurrogate ? null : bounds;
        _hidesDottedI = hasWordBoundary && _bounds is not null;
    }

    public ReadOnlySpan<char> Encode(ReadOnlySpan<char> text)
    {
        bool hasPairs = _bounds is not null && text.ContainsAnyInRange((char)FirstSurrogate, (char)LastSurrogate);
        if (!hasPairs && !(_hidesDottedI && text.Contains(DottedI)))
        {
            return text;
        }

        char[] units = new char[text.Length];
        int length = 0;
        foreach (Rune rune in text.EnumerateRunes())
        {
            units[length++] = _hidesDottedI && rune.Value == DottedI ? (char)LastSurrogate
                : (char)(rune.IsBmp ? rune.Value : UnitOf(rune.Value) + ((int)Rune.GetUnicodeCategory(rune) % _width));
        }

        return units.AsSpan(0, length);
    }

    /// <summary>The set in .NET's syntax.</summary>
    public string Print(CharacterSet set)
    {
        if (_bounds is null && set is { Single: >= FirstPaired and int pair, Categories: 0, IsNegated: false })
        {
            return $"(?:{char.ConvertFromUtf32(pair)})";
        }

        var text = new StringBuilder(set.Blocks);
        foreach (var (first, last) in set.Ranges.SelectMany(UnitsOf).Where(range => range.First <= range.Last))
        {
            text.Append(Literal(first)).Append('-').Append(Literal(last));
        }

        foreach (var (category, name) in UnicodeProperties.Categories.Index())
        {
            if ((set.Categories & (1 << category)) != 0 &&
                (_bounds is null || category != (int)UnicodeCategory.Surrogate))
            {
                text.Append(@"\p{").Append(name).Append('}');
                Array.ForEach(_bounds ?? [], bound => text.Append((char)(UnitOf(bound) + category)));
            }
        }

        if (_hidesDottedI && ((set.Categories & (1 << (int)UnicodeCategory.UppercaseLetter)) != 0 ||
            set.Ranges.Exists(range => range.First <= DottedI && range.Last >= DottedI)))
        {
            text.Append((char)LastSurrogate);
        }

        return text.Length == 0 ? (set.IsNegated ? @"[\s\S]" : @"[^\s\S]") : $"[{(set.IsNegated ? "^" : "")}{text}]";
    }

    private static string Literal(int unit) =>
        unit is '\\' or '[' or ']' or '^' or '-' ? $@"\x{unit:X}" : $"{(char)unit}";

    private int UnitOf(int codePoint) =>
        FirstSurrogate + (_width * (Array.BinarySearch(_bounds!, codePoint) is var at && at < 0 ? ~at - 1 : at));

    /// <summary>Some of the ranges may be empty.</summary>
    private IEnumerable<(int First, int Last)> UnitsOf((int First, int Last) range)
    {
        var (first, last) = range;
        yield return (first, Math.Min(last, _bounds is null ? LastSurrogate : FirstSurrogate - 1));
        yield return (Math.Max(first, LastSurrogate + 1), Math.Min(last, char.MaxValue));
        first = Math.Max(first, FirstPaired);
        if (first <= last && _bounds is not null)
        {
            yield return (UnitOf(first), UnitOf(last) + _width - 1);
        }
        else if (first <= last)
        {
            var (from, to) = (char.ConvertFromUtf32(first), char.ConvertFromUtf32(last));
            yield return (from[0], to[0]);
            yield return from[0] == to[0] ? (from[1], to[1]) : (0xDC00, LastSurrogate);
        }
    }
}
