using Broker.Client.Producing;

namespace Broker.Client.Hosting;

/// <summary>Passes each record through the send middleware, of which the first is the outermost.</summary>
internal sealed class MiddlewareProducer<TKey, TValue>(
    IBrokerProducer<TKey, TValue> inner, ISendMiddleware[] middleware, SendOrder order) : IBrokerProducer<TKey, TValue>
{
    public Task<RecordPosition> SendAsync(ProducerRecord<TKey, TValue> record, CancellationToken token = default)
    {
        return PostedRecords.Await(SendInTurnAsync());

        async Task<RecordPosition> SendInTurnAsync()
        {
            Task<RecordPosition>? sent = null;
            await InTurnAsync(record, each => sent = inner.SendAsync(each, token), token).ConfigureAwait(false);
            return await sent!.ConfigureAwait(false);
        }
    }

    public Task<RecordPosition> SendAsync(string topic, TKey? key, TValue? value, CancellationToken token = default) =>
        SendAsync(new(topic, key, value), token);

    public ValueTask PostAsync(ProducerRecord<TKey, TValue> record, CancellationToken token = default) =>
        new(PostedRecords.Await(InTurnAsync(record, each => inner.PostAsync(each, token).AsTask(), token)));

    public ValueTask PostAsync(string topic, TKey? key, TValue? value, CancellationToken token = default) =>
        PostAsync(new(topic, key, value), token);

    public Task SendBatchAsync(ReadOnlySpan<ProducerRecord<TKey, TValue>> records, CancellationToken token = default)
    {
        ProducerRecord<TKey, TValue>[] all = [.. records];
        return PostedRecords.Await(order.RunAsync(placed => SendAllAsync(all, placed, token), token));
    }

    public async Task FlushAsync(CancellationToken token = default)
    {
        await order.WhenPlaced().WaitAsync(token).ConfigureAwait(false);
        await inner.FlushAsync(token).ConfigureAwait(false);
    }

    public IBrokerProducer<TOtherKey, TOtherValue> As<TOtherKey, TOtherValue>(
        ISerde<TOtherKey>? keys = null, ISerde<TOtherValue>? values = null) =>
        new MiddlewareProducer<TOtherKey, TOtherValue>(inner.As(keys, values), middleware, order);

    public Task InitTransactionsAsync(CancellationToken token = default) => inner.InitTransactionsAsync(token);

    public Task<IBrokerTransaction> BeginTransactionAsync(CancellationToken token = default) =>
        InOrderAsync(inner.BeginTransactionAsync(token));

    public Task<IBrokerTransaction> BeginTransactionAsync(
        IConsumerControl consumer, CancellationToken token = default) =>
        InOrderAsync(inner.BeginTransactionAsync(consumer, token));

    public async ValueTask DisposeAsync()
    {
        await order.DrainAsync().ConfigureAwait(false);
        await inner.DisposeAsync().ConfigureAwait(false);
    }

    // A producer's call has its place in the order when it returns its task.
    private static Task Place(Task sent, Action placed)
    {
        placed();
        return sent;
    }

    private async Task<IBrokerTransaction> InOrderAsync(Task<IBrokerTransaction> beginning)
    {
        IBrokerTransaction transaction = await beginning.ConfigureAwait(false);
        return new OrderedTransaction(transaction, order);
    }

    private async Task SendAllAsync(ProducerRecord<TKey, TValue>[] records, Action placed, CancellationToken token)
    {
        List<ProducerRecord<TKey, TValue>> batch = new(records.Length);
        foreach (ProducerRecord<TKey, TValue> record in records)
            await RunAsync(record, AddAsync, token).ConfigureAwait(false);
        await Place(inner.SendBatchAsync(batch.ToArray(), token), placed).ConfigureAwait(false);

        Task AddAsync(ProducerRecord<TKey, TValue> record)
        {
            batch.Add(record);
            return Task.CompletedTask;
        }
    }

    private Task InTurnAsync(
        ProducerRecord<TKey, TValue> record, Func<ProducerRecord<TKey, TValue>, Task> send, CancellationToken token) =>
        order.RunAsync(placed => RunAsync(record, each => Place(send(each), placed), token), token);

    // The caller gets the result of the last attempt, so middleware cannot make a failed send look successful.
    private async Task RunAsync(
        ProducerRecord<TKey, TValue> record, Func<ProducerRecord<TKey, TValue>, Task> send, CancellationToken token)
    {
        Task? sent = null;
        await NextAsync(0, record).ConfigureAwait(false);
        await (sent ?? throw new InvalidOperationException(
            $"a record for '{record.Topic}' was not sent; send middleware must call next, or throw"))
            .ConfigureAwait(false);

        Task NextAsync(int index, ProducerRecord<TKey, TValue> current) => index == middleware.Length
            ? sent = send(current)
            : middleware[index].InvokeAsync(current, changed => NextAsync(index + 1, changed), token);
    }
}
