using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Broker.Replication;

/// <summary>The wire formats that several peer calls share.</summary>
internal static class PeerCodec
{
    /// <summary>Writes nothing, and ignores any body that a later release adds.</summary>
    public static PeerCodec<NoBody> Empty { get; } = new(_ => default, _ => default);

    /// <summary>Passes opaque bytes through without a copy.</summary>
    public static PeerCodec<ReadOnlyMemory<byte>> Bytes { get; } = new(bytes => bytes, body => body);

    /// <summary>UTF-8, without a length prefix.</summary>
    public static PeerCodec<string> Text { get; } =
        new(text => Encoding.UTF8.GetBytes(text), body => Encoding.UTF8.GetString(body.Span));

    /// <summary>Property names are part of the format. Unknown ones are ignored, and null is malformed.</summary>
    public static PeerCodec<T> Json<T>(JsonTypeInfo<T> type) => new(
        value => JsonSerializer.SerializeToUtf8Bytes(value, type),
        body => JsonSerializer.Deserialize(body.Span, type) ?? throw new JsonException("The JSON value is null."));
}
