using Microsoft.Extensions.DependencyInjection;

namespace Broker.Client.Hosting.Processing;

/// <summary>Connects raw records to a typed handler. Ordering and dead letters use the raw bytes.</summary>
internal interface IHandlerBinding
{
    /// <summary>Throws if the handler can't be created.</summary>
    void Resolve(IServiceProvider scope);

    /// <summary>Deserializes a record and returns the call that handles it.</summary>
    Func<IServiceProvider, CancellationToken, Task> Bind(ConsumedRecord<byte[], byte[]> raw);
}

internal sealed class HandlerBinding<TKey, TValue, THandler>(ISerde<TKey> keys, ISerde<TValue> values) : IHandlerBinding
    where THandler : IRecordHandler<TKey, TValue>
{
    public void Resolve(IServiceProvider scope) => scope.GetRequiredService<THandler>();

    public Func<IServiceProvider, CancellationToken, Task> Bind(ConsumedRecord<byte[], byte[]> raw)
    {
        ConsumedRecord<TKey, TValue> record = new()
        {
            Partition = raw.Partition,
            Offset = raw.Offset,
            Timestamp = raw.Timestamp,
            Key = raw.HasKey ? keys.Deserialize(raw.Key) : default!,
            Value = raw.IsTombstone ? default! : values.Deserialize(raw.Value),
            HasKey = raw.HasKey,
            IsTombstone = raw.IsTombstone,
            Headers = raw.Headers,
        };
        return (scope, token) => scope.GetRequiredService<THandler>().HandleAsync(record, token);
    }
}
