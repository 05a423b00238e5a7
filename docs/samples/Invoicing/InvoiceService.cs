using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Model;

namespace Invoicing;

/// <summary>Writes an invoice for each order: in two correct ways, and in others that fail only under faults.</summary>
internal sealed class InvoiceService(BrokerClient client, string instance)
{
    private const string Invoices = "invoices";

    /// <summary>Correct: the invoices and the group's offsets are committed in one transaction.</summary>
    public async Task RunAsync(CancellationToken token)
    {
        await using var orders = Subscribe();
        await using var producer = CreateTransactionalProducer();
        await orders.TransformAsync(
            producer,
            (order, cancel) => producer.PostAsync(Invoices, order.Key, InvoiceFor(order.Value), cancel),
            token);
    }

    /// <summary>Correct: offsets are committed after their invoices are acknowledged.</summary>
    public Task RunAtLeastOnceAsync(CancellationToken token) => RelayAsync(new(), token);

    /// <summary>Bug: a crash after the commit loses the rest of the batch.</summary>
    public async Task CommitBeforeProcessingAsync(CancellationToken token)
    {
        await using var orders = Subscribe();
        await using var producer = client.CreateProducer<string, string>();
        await foreach (var batch in orders.ReadBatchesAsync(token))
        {
            await CommitAsync(orders, batch, token);
            await Task.Delay(TimeSpan.FromMilliseconds(300), token); // Stands for a call to a tax service.
            await SendAsync(producer, batch, token);
        }
    }

    /// <summary>Bug: if a write is stored but its response is lost, the producer's retry stores it again.</summary>
    public Task RetryWithoutIdempotenceAsync(CancellationToken token) =>
        RelayAsync(new() { Idempotent = false }, token);

    /// <summary>Bug: the producer never learns that a write has failed.</summary>
    public Task WriteWithoutAcksAsync(CancellationToken token) =>
        RelayAsync(new() { Idempotent = false, Acks = Acks.None }, token);

    /// <summary>Bug: nothing observes the worker's task, so after an exception the process idles.</summary>
    public Task IgnoreTheWorkerAsync(CancellationToken token)
    {
        _ = RelayAsync(new() { DeliveryTimeout = TimeSpan.FromSeconds(5) }, token);
        return Task.Delay(Timeout.Infinite, token);
    }

    /// <summary>Bug: the transaction contains only the offsets, because another producer writes the invoices.</summary>
    public async Task WriteOutsideTransactionAsync(CancellationToken token)
    {
        await using var orders = Subscribe();
        await using var transactional = CreateTransactionalProducer();
        await using var shared = client.CreateProducer<string, string>();
        await orders.TransformAsync(
            transactional,
            async (order, cancel) => await shared.SendAsync(Invoices, order.Key, InvoiceFor(order.Value), cancel),
            token);
    }

    internal static string InvoiceFor(string? order) =>
        new JsonObject { ["id"] = JsonNode.Parse(order!)!["id"]!.DeepClone(), ["status"] = "invoiced" }.ToJsonString();

    private static async Task SendAsync(
        IBrokerProducer<string, string> producer, ConsumedBatch<string, string> batch, CancellationToken token)
    {
        foreach (var order in batch)
            await producer.PostAsync(Invoices, order.Key, InvoiceFor(order.Value), token);
        await producer.FlushAsync(token);
    }

    private static async Task CommitAsync(
        IConsumerControl orders, ConsumedBatch<string, string> batch, CancellationToken token)
    {
        Dictionary<TopicPartition, Offset> next = [];
        foreach (var order in batch)
            next[order.Partition] = new Offset(order.Offset.Value + 1);
        try
        {
            await orders.CommitAsync(next, token);
        }
        catch (RequestException failure)
        {
            // The next commit covers these offsets too.
            Console.Error.WriteLine(failure.Message);
        }
    }

    private async Task RelayAsync(ProducerOptions options, CancellationToken token)
    {
        await using var orders = Subscribe();
        await using var producer = client.CreateProducer<string, string>(options);
        await foreach (var batch in orders.ReadBatchesAsync(token))
        {
            await SendAsync(producer, batch, token);
            await CommitAsync(orders, batch, token);
        }
    }

    private IBrokerProducer<string, string> CreateTransactionalProducer() =>
        client.CreateProducer<string, string>(new() { TransactionalId = $"invoicing-{instance}" });

    private IBrokerConsumer<string, string> Subscribe()
    {
        var orders = client.CreateConsumer<string, string>(new() { GroupId = "invoicing", AutoCommit = false });
        orders.Subscribe("orders");
        return orders;
    }
}
