using System.Buffers;

namespace Broker.Client.Serialization;

internal sealed class NullableAsyncSerde<T>(IAsyncSerde<T> serde) : IAsyncSerde<T?>
    where T : struct
{
    public ValueTask SerializeAsync(
        T? value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token) =>
        serde.SerializeAsync(value!.Value, output, context, token);

    public async ValueTask<T?> DeserializeAsync(
        ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token) =>
        await serde.DeserializeAsync(data, context, token).ConfigureAwait(false);
}
