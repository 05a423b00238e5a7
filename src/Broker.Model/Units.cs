using System.Globalization;
using System.Text.RegularExpressions;

namespace Broker.Model;

/// <summary>Parses the durations and sizes of options and files. KB and KiB are both 1024 bytes.</summary>
internal sealed partial class Units(params (long Factor, string Names)[] units)
{
    public static readonly Units None = new();

    public static readonly Units Milliseconds = new(
        (86_400_000, "d day days"), (3_600_000, "h hr hour hours"), (60_000, "m min minute minutes"),
        (1000, "s sec second seconds"), (1, "ms"), (604_800_000, "w week weeks"));

    public static readonly Units Bytes = new(
        (1L << 50, "PiB Pi PB P"), (1L << 40, "TiB Ti TB T"), (1 << 30, "GiB Gi GB G"), (1 << 20, "MiB Mi MB M"),
        (1 << 10, "KiB Ki KB K"), (1, "B byte bytes"));

    /// <summary>Null if the text is invalid, ambiguous, or too long a time.</summary>
    /// <param name="defaultUnit">The unit of a bare number; null to refuse one.</param>
    public static TimeSpan? ParseDuration(string text, string? defaultUnit = null)
    {
        text = text.Trim();
        text += text.Any(char.IsAsciiLetter) ? "" : defaultUnit;
        return text is [.., var last] && char.IsAsciiLetter(last) && Milliseconds.Parse(text) is { } milliseconds
            && milliseconds <= long.MaxValue / TimeSpan.TicksPerMillisecond
            ? TimeSpan.FromMilliseconds(milliseconds)
            : null;
    }

    /// <summary>Null if the text is invalid or ambiguous: 1.000 may be a thousand, and 1M a month.</summary>
    public long? Parse(string text)
    {
        if (text.Length > 64 || Ambiguous().IsMatch(text) || (this == Milliseconds && text.EndsWith('M')))
            return null;
        text = text.Replace("_", "");
        decimal? total = Number(text);
        if (total is null && Terms().Match(text) is { Success: true, Groups: var terms })
        {
            total = terms["number"].Captures
                .Zip(terms["unit"].Captures, (number, unit) => Number(number.Value) * FactorOf(unit.Value))
                .Aggregate((sum, term) => sum + term) is { } exact ? Math.Ceiling(exact) : null;
        }

        return total is >= long.MinValue and <= long.MaxValue && total % 1 == 0 ? (long)total : null;
    }

    /// <summary>Uses the first unit that divides the value.</summary>
    public string Format(long value) =>
        value > 0 && Array.Find(units, unit => value % unit.Factor == 0) is ( > 0 and var factor, var names)
        && value / factor < 1_000_000_000_000
            ? $"{value / factor}{names.Split(' ')[0]}"
            : this == Milliseconds && value > 0 ? $"{value}ms" : $"{value}";

    private static decimal? Number(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number) ? number : null;

    [GeneratedRegex(@"^[1-9][0-9]{0,2}\.[0-9]{3}(?![0-9eE])")]
    private static partial Regex Ambiguous();

    // The limit on digits keeps the products within a decimal.
    [GeneratedRegex(@"^((?<number>[0-9]{1,12}|[0-9]{0,12}\.[0-9]+|[0-9]{13,19}(?=ms$))\s*(?<unit>[A-Za-z]+)\s*)+$")]
    private static partial Regex Terms();

    private long? FactorOf(string name) => units
        .Where(unit => unit.Names.Split(' ').Contains(name, StringComparer.OrdinalIgnoreCase))
        .Select(unit => (long?)unit.Factor).FirstOrDefault();
}
