using System.Globalization;
using Broker.HttpApi.Pipeline;

namespace Broker.HttpApi;

/// <summary>
/// Pages a list in the order of the column that the <c>sort</c> parameter names. An unknown value sorts below all
/// others, and the items' keys break ties.
/// </summary>
/// <param name="sort">Null for the order of the keys.</param>
internal sealed class Sorting<T>(string? sort, bool? descending)
{
    /// <summary>A value is part of the cursor, which must fit in a URL.</summary>
    private const int MaxTextLength = 256;

    private readonly List<string> _names = [];
    private Func<T, string>? _valueOf;

    public Sorting<T> Text(string name, Func<T, string?> valueOf) =>
        Add(name, item => Shorten(valueOf(item) ?? ""));

    /// <param name="valueOf">Not negative.</param>
    public Sorting<T> Number(string name, Func<T, double?> valueOf) =>
        Add(name, item => valueOf(item)?.ToString("0000000000000000000.000", CultureInfo.InvariantCulture) ?? "");

    /// <param name="keyOf">Unique, and ordered by ordinal comparison.</param>
    public Page<T> PageOf(IEnumerable<T> items, Func<T, string> keyOf, string? after, int? limit)
    {
        if (sort is not null && _valueOf is null)
            throw Inputs.Invalid("sort", sort, string.Join(", ", _names));

        // The separator is lower than any character of a name, so that a prefix sorts first.
        return Paging.Of(
            items, _valueOf is { } valueOf ? item => $"{valueOf(item)}\u0001{keyOf(item)}" : keyOf, after, limit,
            descending == true);
    }

    private static string Shorten(string text) => text.Length <= MaxTextLength
        ? text
        : text[..(char.IsHighSurrogate(text[MaxTextLength - 1]) ? MaxTextLength - 1 : MaxTextLength)];

    private Sorting<T> Add(string name, Func<T, string> valueOf)
    {
        _names.Add(name);
        if (name == sort)
            _valueOf = valueOf;
        return this;
    }
}
