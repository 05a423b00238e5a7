using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Broker.Server.Admin.Tracing;

/// <summary>The stored bytes that the commands and the console can show as the text of a search.</summary>
internal sealed class TraceValue
{
    /// <summary>A zero byte and a schema id precede data that has a schema.</summary>
    private const int SchemaPrefixBytes = 5;

    private readonly byte[] _text;
    private readonly bool _mayBeCut;

    /// <summary>The text read as Base64 and as hexadecimal, where that gives binary data.</summary>
    private readonly byte[][] _binaries;

    /// <summary>The text as a string of Avro, Protobuf and JSON.</summary>
    private readonly byte[][] _strings;
    private readonly byte[]? _avroNumber;

    public TraceValue(string text)
    {
        _text = Encoding.UTF8.GetBytes(text);
        _mayBeCut = text.Length == FoundRecord.MaxTextLength;
        _binaries = [.. new[] { FromBase64(text), FromHex(text) }.Where(IsBinary)];
        _strings =
        [
            [.. Varint((ulong)_text.Length << 1), .. _text], [.. Varint((ulong)_text.Length), .. _text],
            [(byte)'"', .. _text, (byte)'"'],
        ];
        _avroNumber = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
            ? Varint((ulong)((number << 1) ^ (number >> 63)))
            : null;
    }

    /// <summary>It requires an id from 1 to 2^24, so that small big-endian numbers do not count.</summary>
    public static bool HasSchema(ReadOnlySpan<byte> data) =>
        data is [0, 0, _, _, _, _, ..] && data[..SchemaPrefixBytes].ContainsAnyExcept((byte)0);

    /// <summary>A trace shows only the start of a long value.</summary>
    public bool Is(ReadOnlySpan<byte> stored)
    {
        if (_mayBeCut ? stored.StartsWith(_text) : stored.SequenceEqual(_text))
            return true;
        foreach (byte[] binary in _binaries)
        {
            if (_mayBeCut ? stored.StartsWith(binary) : stored.SequenceEqual(binary))
                return true;
        }

        return false;
    }

    public bool IsPartOf(ReadOnlySpan<byte> body) => body.IndexOf(_text) >= 0;

    /// <summary>Whether data with a schema is the text, or has it as a string. It needs no schema registry.</summary>
    public bool IsEncodedIn(ReadOnlySpan<byte> data)
    {
        if (!HasSchema(data))
            return false;
        data = data[SchemaPrefixBytes..];
        foreach (byte[] encoded in _strings)
        {
            if (data.IndexOf(encoded) >= 0)
                return true;
        }

        return data.SequenceEqual(_text) || data.SequenceEqual(_avroNumber);
    }

    private static bool IsBinary(byte[] bytes) =>
        !Utf8.IsValid(bytes) || bytes.AsSpan().ContainsAnyInRange<byte>(0, 31);

    private static byte[] FromBase64(string text)
    {
        byte[] bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out int length) ? bytes[..length] : [];
    }

    private static byte[] FromHex(string text)
    {
        string digits = text.Replace(" ", "", StringComparison.Ordinal);
        byte[] bytes = new byte[digits.Length / 2];
        return Convert.FromHexString(digits, bytes, out _, out _) == OperationStatus.Done ? bytes : [];
    }

    private static byte[] Varint(ulong number)
    {
        List<byte> bytes = [];
        for (; number >= 0x80; number >>= 7)
            bytes.Add((byte)(number | 0x80));
        return [.. bytes, (byte)number];
    }
}
