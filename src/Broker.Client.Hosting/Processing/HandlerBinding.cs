using Broker.Client.Serialization;

namespace Broker.Client.Hosting.Processing;

/// <summary>Connects raw records to a typed handler. Ordering and dead letters use the raw bytes.</summary>
internal interface IHandlerBinding
{
    /// <summary>If false, every batch has one record.</summary>
    bool TakesBatches { get; }

    /// <summary>Whether the record finishes without a call.</summary>
    bool Skips(PendingRecord record) => false;

    /// <summary>Throws if the handler can't be created.</summary>
    void Resolve(IServiceProvider scope);

    /// <summary>Deserializes records and returns the call that handles them.</summary>
    ValueTask<Func<IServiceProvider, CancellationToken, Task>> BindAsync(
        PendingRecord[] batch, CancellationToken token);
}

internal sealed class HandlerBinding<TKey, TValue, THandler>(
    RecordDeserializer<TKey, TValue> deserializer,
    HandlerPipeline<THandler> pipeline,
    Func<THandler, ConsumedRecord<TKey, TValue>[], CancellationToken, Task> handle) : IHandlerBinding
    where THandler : notnull
{
    public bool TakesBatches { get; init; }

    public void Resolve(IServiceProvider scope) => pipeline.Resolve(scope);

    public async ValueTask<Func<IServiceProvider, CancellationToken, Task>> BindAsync(
        PendingRecord[] batch, CancellationToken token)
    {
        var records = new ConsumedRecord<TKey, TValue>[batch.Length];
        for (int i = 0; i < batch.Length; i++)
            records[i] = await deserializer.DeserializeAsync(batch[i].Raw, token).ConfigureAwait(false);
        return (scope, cancel) => pipeline.RunAsync(scope, records, each => handle(each, records, cancel), cancel);
    }
}
