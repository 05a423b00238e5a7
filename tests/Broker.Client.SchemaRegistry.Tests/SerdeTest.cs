using System.Buffers;

namespace Broker.Client.SchemaRegistry.Tests;

/// <summary>Gives each test an empty registry, whose ids count from 1.</summary>
public abstract class SerdeTest : IDisposable
{
    protected SerdeTest() => Registry = Server.Connect();

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    private protected FakeRegistry Server { get; } = new();

    protected SchemaRegistryClient Registry { get; }

    public void Dispose()
    {
        Registry.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static async Task<byte[]> WriteAsync<T>(IAsyncSerde<T> serde, T value, bool isKey = false)
    {
        ArrayBufferWriter<byte> output = new();
        await serde.SerializeAsync(value, output, new("t", isKey), Token);
        return output.WrittenSpan.ToArray();
    }

    protected static async Task<T> ReadAsync<T>(IAsyncSerde<T> serde, byte[] data) =>
        await serde.DeserializeAsync(data, new("t", IsKey: false), Token);

    protected static byte[] Framed(int id, params byte[] payload) => [0, 0, 0, 0, checked((byte)id), .. payload];

    protected Task<int> RegisterAsync(
        string subject, SchemaType type, string text, params SchemaReference[] references) =>
        Registry.RegisterAsync(subject, new(type, text) { References = references }, token: Token);
}
