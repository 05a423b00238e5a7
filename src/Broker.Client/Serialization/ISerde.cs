using System.Buffers;

namespace Broker.Client;

/// <summary>
/// Serializes and deserializes keys or values. It must be thread-safe and should not block. The client handles null
/// keys and tombstones itself, without calling the serde. <see cref="IAsyncSerde{T}"/> also sees the topic and headers.
/// </summary>
public interface ISerde<T>
{
    /// <summary>Writes a non-null key or value to <paramref name="output"/>.</summary>
    void Serialize(T value, IBufferWriter<byte> output);

    /// <summary>
    /// Reads a key or value. An exception reaches the reader as a <see cref="RecordDeserializationException"/>.
    /// </summary>
    T Deserialize(ReadOnlySpan<byte> data);

    /// <summary>Whether this non-null value is sent as a null key or tombstone.</summary>
    bool IsNull(T value) => false;
}
