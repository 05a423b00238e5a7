using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// A decimal number, exact to 38 significant digits whatever its exponent. Binary floating point would make 0.07 no
/// multiple of 0.01, and large integers equal.
/// </summary>
/// <param name="Sign">-1, 0 or 1.</param>
/// <param name="Digits">The leading significant digits, without trailing zeros.</param>
/// <param name="Count">The number of those digits.</param>
/// <param name="Magnitude">The number of digits before the decimal point; negative for zeros after it.</param>
/// <param name="Lowest">The power of ten of the last digit that is not zero.</param>
internal readonly record struct JsonNumber(int Sign, UInt128 Digits, int Count, long Magnitude, long Lowest)
{
    public const int MaxDigits = 38;

    private const long MaxExponent = 1_000_000_000_000;

    private static readonly UInt128[] Powers =
        [.. Enumerable.Range(0, MaxDigits + 1).Select(power => (UInt128)BigInteger.Pow(10, power))];

    public bool IsInteger => Lowest >= 0;

    public bool IsExact => Magnitude - Lowest == Count;

    public static JsonNumber Of(JsonElement number) => Parse(JsonMarshal.GetRawUtf8Value(number));

    /// <summary>Reads a number whose syntax the JSON parser has checked.</summary>
    public static JsonNumber Parse(ReadOnlySpan<byte> text)
    {
        UInt128 digits = 0;
        int count = 0, significant = 0, zeros = 0, fraction = 0, at = text[0] == '-' ? 1 : 0;
        for (bool afterPoint = false; at < text.Length && text[at] is not ((byte)'e' or (byte)'E'); at++)
        {
            if (text[at] == '.')
            {
                afterPoint = true;
                continue;
            }

            fraction += afterPoint ? 1 : 0;
            if (text[at] == '0')
            {
                zeros += significant > 0 ? 1 : 0;
                continue;
            }

            significant += zeros + 1;
            if (significant <= MaxDigits)
            {
                digits = (digits * Powers[zeros + 1]) + (uint)(text[at] - '0');
                count = significant;
            }

            zeros = 0;
        }

        long exponent = 0;
        foreach (byte letter in text[at..])
        {
            exponent = char.IsAsciiDigit((char)letter) ? Math.Min((exponent * 10) + letter - '0', MaxExponent) : 0;
        }

        long lowest = (text[at..].Contains((byte)'-') ? -exponent : exponent) - fraction + zeros;
        return significant == 0 ? default : new(text[0] == '-' ? -1 : 1, digits, count, lowest + significant, lowest);
    }

    /// <summary>Reads a float or double: a number, or a string with a number, NaN or an infinity.</summary>
    public static bool TryFloat(JsonElement value, bool single, bool numericStrings, out double result)
    {
        result = 0;
        if (value.ValueKind is not (JsonValueKind.Number or JsonValueKind.String))
        {
            return false;
        }

        string text = value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();
        bool parsed = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out result);
        if (parsed && single)
        {
            result = float.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
        }

        return text is "NaN" or "Infinity" or "-Infinity" ||
            (parsed && double.IsFinite(result) && (numericStrings || value.ValueKind == JsonValueKind.Number));
    }

    /// <summary>Whether a number reads back as another one after it was stored as a float or double.</summary>
    public static bool IsRounded(JsonElement number, bool single)
    {
        if (!TryFloat(number, single, numericStrings: false, out double stored))
        {
            return true;
        }

        var culture = CultureInfo.InvariantCulture;
        string printed = single ? ((float)stored).ToString(culture) : stored.ToString(culture);
        return Parse(Encoding.UTF8.GetBytes(printed)) != Of(number);
    }

    /// <summary>The number times ten to the <paramref name="scale"/>, if that is an integer of 38 digits.</summary>
    public bool TryScale(int scale, out Int128 value)
    {
        bool fits = Sign == 0 || (Lowest + scale >= 0 && Magnitude + scale <= MaxDigits);
        value = fits && Sign != 0 ? Sign * (Int128)(Digits * Powers[Lowest + scale]) : 0;
        return fits;
    }

    public int CompareTo(in JsonNumber other)
    {
        if (Sign != other.Sign || Sign == 0)
        {
            return Sign.CompareTo(other.Sign);
        }

        int order = Magnitude.CompareTo(other.Magnitude);
        if (order == 0)
        {
            order = (Digits * Powers[MaxDigits - Count]).CompareTo(other.Digits * Powers[MaxDigits - other.Count]);
        }

        return Sign * (order != 0 ? order : other.IsExact.CompareTo(IsExact));
    }

    public bool IsMultipleOf(in JsonNumber divisor)
    {
        if (Sign == 0 || !IsExact || !divisor.IsExact || Lowest < divisor.Lowest)
        {
            return Sign == 0;
        }

        // The divisor has fewer than 128 factors of two or five, so further powers of ten change nothing.
        int shift = (int)Math.Min(Lowest - divisor.Lowest, 128);
        return Count + shift <= MaxDigits
            ? Digits * Powers[shift] % divisor.Digits == 0
            : ((BigInteger)Digits * BigInteger.Pow(10, shift) % (BigInteger)divisor.Digits).IsZero;
    }
}
