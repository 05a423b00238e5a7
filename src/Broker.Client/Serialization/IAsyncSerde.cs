using System.Buffers;

namespace Broker.Client;

/// <summary>
/// A serde that sees the record's topic and headers, and may wait, as for a schema registry. It can be passed wherever
/// an <see cref="ISerde{T}"/> can. It must be thread-safe and must not block, and it is fastest if it usually completes
/// synchronously. The client handles null keys and tombstones itself, without calling the serde.
/// </summary>
public interface IAsyncSerde<T> : ISerde<T>
{
    /// <summary>Writes a key or value. Later sends to the topic wait for it, so that they keep their order.</summary>
    /// <param name="value">Never null.</param>
    /// <param name="output">Valid until the returned task completes.</param>
    /// <param name="context">The record that the value belongs to.</param>
    /// <param name="token">The token of the send.</param>
    ValueTask SerializeAsync(T value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token);

    /// <summary>
    /// Reads a key or value. After a <see cref="SerdeUnavailableException"/>, the consumer waits and calls again. Any
    /// other exception reaches the reader as a <see cref="RecordDeserializationException"/>.
    /// </summary>
    /// <param name="data">A copy, which the serde may keep.</param>
    /// <param name="context">The record that the data belongs to.</param>
    /// <param name="token">Cancelled when the record is no longer needed.</param>
    ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token);

    /// <inheritdoc/>
    void ISerde<T>.Serialize(T value, IBufferWriter<byte> output) =>
        throw new NotSupportedException($"the serde for {typeof(T).Name} is asynchronous; call SerializeAsync");

    /// <inheritdoc/>
    T ISerde<T>.Deserialize(ReadOnlySpan<byte> data) =>
        throw new NotSupportedException($"the serde for {typeof(T).Name} is asynchronous; call DeserializeAsync");
}
