using System.Text.Json;

namespace Broker.Server.Http;

/// <summary>Writes long strings, such as schemas, into JSON responses.</summary>
internal static class LongJsonText
{
    private const int SegmentLength = 4 << 10;

    /// <summary>In segments: escaping rents 12 bytes for each character, and each thread keeps such a buffer.</summary>
    public static void Write(Utf8JsonWriter json, ReadOnlySpan<char> text)
    {
        for (; text.Length > SegmentLength; text = text[SegmentLength..])
            json.WriteStringValueSegment(text[..SegmentLength], isFinalSegment: false);
        json.WriteStringValueSegment(text, isFinalSegment: true);
    }
}
