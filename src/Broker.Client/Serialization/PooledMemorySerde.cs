using System.Buffers;

namespace Broker.Client.Serialization;

/// <summary>Copies bytes into a buffer that one consumer reuses for each read; without one, into new arrays.</summary>
internal sealed class PooledMemorySerde(ArrayBufferWriter<byte>? buffer) : ISerde<ReadOnlyMemory<byte>>
{
    public static ISerde<T> ForOneConsumer<T>(ISerde<T> serde) =>
        ReferenceEquals(serde, Serdes.PooledMemory) ? (ISerde<T>)(object)new PooledMemorySerde(new()) : serde;

    public void Serialize(ReadOnlyMemory<byte> value, IBufferWriter<byte> output) => output.Write(value.Span);

    public ReadOnlyMemory<byte> Deserialize(ReadOnlySpan<byte> data)
    {
        if (buffer is null)
            return data.ToArray();
        buffer.Write(data);
        return buffer.WrittenMemory[^data.Length..];
    }

    public bool IsNull(ReadOnlyMemory<byte> value) => ProducerRecord.NullIfDefault(value) is null;

    public void Reset() => buffer?.ResetWrittenCount();
}
