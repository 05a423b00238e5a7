using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>The hash of a sequence of texts.</summary>
internal sealed class Digest : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public UInt128 Value => BinaryPrimitives.ReadUInt128BigEndian(_hash.GetCurrentHash());

    public void Add(string text) => _hash.AppendData(Encoding.UTF8.GetBytes($"{text.Length} {text}"));

    /// <summary>Adds a list, whose end is marked.</summary>
    public void Add<T>(IEnumerable<T> items, Action<T> add)
    {
        _hash.AppendData("("u8);
        foreach (var item in items)
        {
            add(item);
        }

        _hash.AppendData(")"u8);
    }

    /// <summary>Adds JSON with its numbers by value, so that 2.50 equals 2.5.</summary>
    /// <param name="rounds">Whether a fraction counts as the nearest double, as in most JSON libraries.</param>
    public void Add(JsonElement value, bool sorted, bool rounds)
    {
        Add($"{(int)value.ValueKind}");
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                var properties = value.EnumerateObject().OrderBy(one => sorted ? one.Name : "", StringComparer.Ordinal);
                Add(properties, property =>
                {
                    Add(property.Name);
                    Add(property.Value, sorted, rounds);
                });
                break;
            case JsonValueKind.Array:
                Add(value.EnumerateArray(), item => Add(item, sorted, rounds));
                break;
            case JsonValueKind.Number:
                AddNumber(value.GetRawText(), rounds);
                break;
            default:
                Add(value.ToString());
                break;
        }
    }

    public void Dispose() => _hash.Dispose();

    private void AddNumber(string text, bool rounds)
    {
        if (rounds && text.AsSpan().ContainsAny(".eE") &&
            double.TryParse(text, CultureInfo.InvariantCulture, out double real) && double.IsFinite(real))
        {
            text = real.ToString(CultureInfo.InvariantCulture);
        }

        var number = JsonNumber.Parse(Encoding.UTF8.GetBytes(text));
        Add(number.IsExact ? $"{number.Sign} {number.Digits} {number.Lowest}" : text);
    }
}
