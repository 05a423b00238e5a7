namespace Broker.Schemas;

/// <summary>The code points that one element of a pattern matches.</summary>
internal sealed class CharacterSet
{
    public const int MaxCodePoint = 0x10FFFF;

    public List<(int First, int Last)> Ranges { get; init; } = [];

    /// <summary>A bit for each of <see cref="UnicodeProperties.Categories"/>.</summary>
    public int Categories { get; set; }

    /// <summary>Escapes for .NET's named blocks, such as <c>\p{IsGreek}</c>, which the engine resolves.</summary>
    public string Blocks { get; set; } = "";

    public bool IsNegated { get; init; }

    /// <summary>The code point of a set that stands for one character.</summary>
    public int? Single => Ranges is [var only] && only.First == only.Last ? only.First : null;

    public static CharacterSet Of(int codePoint) => new() { Ranges = [(codePoint, codePoint)] };

    /// <param name="ranges">In hex and ascending, as in "9-D 20".</param>
    public static CharacterSet Of(string ranges, bool isNegated = false) => new()
    {
        Ranges =
        [
            .. ranges.Split(' ').Select(range => range.Split('-'))
                .Select(ends => (Convert.ToInt32(ends[0], 16), Convert.ToInt32(ends[^1], 16))),
        ],
        IsNegated = isNegated,
    };

    /// <summary>For a set of only categories, or of only ascending ranges.</summary>
    public CharacterSet Complement()
    {
        var firsts = Ranges.Select(range => range.Last + 1).Prepend(0);
        var lasts = Ranges.Select(range => range.First - 1).Append(MaxCodePoint);
        return Categories != 0
            ? new() { Categories = ~Categories }
            : new() { Ranges = [.. firsts.Zip(lasts).Where(gap => gap.First <= gap.Second)] };
    }

    public void Add(CharacterSet other)
    {
        Ranges.AddRange(other.Ranges);
        Categories |= other.Categories;
        Blocks += other.Blocks;
    }
}
