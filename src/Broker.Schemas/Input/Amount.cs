using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Broker.Schemas;

/// <summary>An exact decimal: <paramref name="Unscaled"/> divided by ten to the <paramref name="Scale"/>.</summary>
internal readonly partial record struct Amount(BigInteger Unscaled, int Scale)
{
    /// <summary>Limits digits and scale, since the time to convert a number grows with the square.</summary>
    public const int MaxDigits = 1_000;

    /// <summary>A number of this many bytes has at most <see cref="MaxDigits"/> digits.</summary>
    private const int MaxBytes = 415;

    public int Precision => Digits.Length;

    /// <summary>In big-endian two's complement.</summary>
    public byte[] Bytes => Unscaled.ToByteArray(isBigEndian: true);

    private string Digits => BigInteger.Abs(Unscaled).ToString(CultureInfo.InvariantCulture);

    /// <summary>Reads a JSON number, which may be in quotes. Null for anything else, or beyond the limit.</summary>
    public static Amount? Of(JsonElement value)
    {
        string text = value.ValueKind == JsonValueKind.String ? value.GetString()!
            : value.ValueKind == JsonValueKind.Number ? value.GetRawText() : "";
        if (text.Length > 2 * MaxDigits || Number().Match(text) is not { Success: true, Groups: var parts })
        {
            return null;
        }

        int exponent = parts[3].Success ? int.Parse(parts[3].ValueSpan, CultureInfo.InvariantCulture) : 0;
        var unscaled = BigInteger.Parse(parts[1].Value + parts[2].Value, CultureInfo.InvariantCulture);
        return Limited(unscaled, parts[2].Length - exponent);
    }

    public static Amount? Of(ReadOnlySpan<byte> bytes, long scale) =>
        bytes.Length is 0 or > MaxBytes ? null : Limited(new BigInteger(bytes, isBigEndian: true), scale);

    /// <summary>The same amount with another scale, or null if that would round it.</summary>
    public Amount? WithScale(int scale)
    {
        if (scale > MaxDigits)
        {
            return null;
        }

        var factor = BigInteger.Pow(10, Math.Abs(scale - Scale));
        return scale >= Scale ? Limited(Unscaled * factor, scale)
            : (Unscaled % factor).IsZero ? new Amount(Unscaled / factor, scale) : null;
    }

    /// <summary>A JSON number that reads back with the same scale.</summary>
    public override string ToString()
    {
        string digits = Digits.PadLeft(Math.Max(Scale, 0) + 1, '0');
        return (Unscaled.Sign < 0 ? "-" : "") +
            (Scale > 0 ? digits.Insert(digits.Length - Scale, ".") : Scale == 0 ? digits : $"{digits}e{-Scale}");
    }

    private static Amount? Limited(BigInteger unscaled, long scale) =>
        scale is < -MaxDigits or > MaxDigits || unscaled.GetByteCount() > MaxBytes
            ? null
            : new Amount(unscaled, (int)scale);

    [GeneratedRegex(@"^(-?(?:0|[1-9][0-9]*))(?:\.([0-9]+))?(?:[eE]([+-]?[0-9]{1,9}))?\z")]
    private static partial Regex Number();
}
