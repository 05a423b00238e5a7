using Broker.Client.Serialization;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.Client.Hosting.Processing;

/// <summary>Connects raw records to a typed handler. Ordering and dead letters use the raw bytes.</summary>
internal interface IHandlerBinding
{
    /// <summary>Throws if the handler can't be created.</summary>
    void Resolve(IServiceProvider scope);

    /// <summary>Deserializes a record and returns the call that handles it.</summary>
    ValueTask<Func<IServiceProvider, CancellationToken, Task>> BindAsync(
        ConsumedRecord<byte[], byte[]> raw, CancellationToken token);
}

internal sealed class HandlerBinding<TKey, TValue, THandler>(ISerde<TKey> keys, ISerde<TValue> values) : IHandlerBinding
    where THandler : IRecordHandler<TKey, TValue>
{
    private readonly RecordDeserializer<TKey, TValue> _deserializer = new(keys, values);

    public void Resolve(IServiceProvider scope) => scope.GetRequiredService<THandler>();

    public async ValueTask<Func<IServiceProvider, CancellationToken, Task>> BindAsync(
        ConsumedRecord<byte[], byte[]> raw, CancellationToken token)
    {
        ConsumedRecord<TKey, TValue> record = await _deserializer.DeserializeAsync(raw, token).ConfigureAwait(false);
        return (scope, cancel) => scope.GetRequiredService<THandler>().HandleAsync(record, cancel);
    }
}
