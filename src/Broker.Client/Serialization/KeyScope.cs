using System.Buffers;
using System.Runtime.CompilerServices;

namespace Broker.Client.Serialization;

/// <summary>
/// Marks the calls that write a key. The mark is ambient, so that it reaches a built-in serde through the application's
/// own wrappers. Thread-safe.
/// </summary>
internal static class KeyScope
{
    // A box, so that the mark also ends for tasks that outlive the call.
    private static readonly AsyncLocal<StrongBox<bool>?> InAsyncCall = new();

    [ThreadStatic]
    private static bool _inCall;

    public static bool IsActive => _inCall || InAsyncCall.Value is { Value: true };

    public static ISerde<T> Wrap<T>(ISerde<T> serde) => serde switch
    {
        _ when serde is PooledMemorySerde || typeof(T).IsPrimitive || typeof(T) == typeof(string) => serde,
        IAsyncSerde<T> waiting => new AsyncKeySerde<T>(waiting),
        _ => new KeySerde<T>(serde),
    };

    private sealed class KeySerde<T>(ISerde<T> serde) : ISerde<T>
    {
        public bool IsNull(T value) => serde.IsNull(value);

        public T Deserialize(ReadOnlySpan<byte> data) => serde.Deserialize(data);

        public void Serialize(T value, IBufferWriter<byte> output)
        {
            (bool outer, _inCall) = (_inCall, true);
            try
            {
                serde.Serialize(value, output);
            }
            finally
            {
                _inCall = outer;
            }
        }
    }

    private sealed class AsyncKeySerde<T>(IAsyncSerde<T> serde) : IAsyncSerde<T>
    {
        public bool IsNull(T value) => serde.IsNull(value);

        public ValueTask<T> DeserializeAsync(
            ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token) =>
            serde.DeserializeAsync(data, context, token);

        public async ValueTask SerializeAsync(
            T value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
        {
            StrongBox<bool> mark = InAsyncCall.Value = new(true);
            try
            {
                await serde.SerializeAsync(value, output, context, token).ConfigureAwait(false);
            }
            finally
            {
                mark.Value = false;
            }
        }
    }
}
