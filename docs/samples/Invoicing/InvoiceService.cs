using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Model;

namespace Invoicing;

/// <summary>Writes an invoice for each order: in one correct way, and in two that fail only under faults.</summary>
internal sealed class InvoiceService(BrokerClient client, string instance)
{
    private const string Invoices = "invoices";

    /// <summary>Correct: the invoices and the group's offsets are committed in one transaction.</summary>
    public async Task RunAsync(CancellationToken token)
    {
        await using var orders = Subscribe();
        await using var producer = client.CreateProducer<string, string>(new()
        {
            TransactionalId = $"invoicing-{instance}",
        });
        await orders.TransformAsync(
            producer,
            (order, cancel) => producer.PostAsync(Invoices, order.Key, InvoiceFor(order.Value), cancel),
            token);
    }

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
    public async Task RetryWithoutIdempotenceAsync(CancellationToken token)
    {
        await using var orders = Subscribe();
        await using var producer = client.CreateProducer<string, string>(new() { Idempotent = false });
        await foreach (var batch in orders.ReadBatchesAsync(token))
        {
            await SendAsync(producer, batch, token);
            await CommitAsync(orders, batch, token);
        }
    }

    private static string InvoiceFor(string? order) =>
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

    private IBrokerConsumer<string, string> Subscribe()
    {
        var orders = client.CreateConsumer<string, string>(new() { GroupId = "invoicing", AutoCommit = false });
        orders.Subscribe("orders");
        return orders;
    }
}
