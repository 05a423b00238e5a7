using System.Text.Json.Nodes;
using Broker.Client;

namespace Invoicing;

/// <summary>Takes the orders from a queue instead of a topic: in one correct way, and in two faulty ones.</summary>
internal sealed class InvoiceWorker(BrokerClient client)
{
    private const string Invoices = "invoices";
    private const int BatchSize = 100;

    /// <summary>Correct: jobs are accepted after their invoices are acknowledged.</summary>
    public Task RunAsync(CancellationToken token) => WorkAsync(InvoiceService.InvoiceFor, token);

    /// <summary>Bug: an order without items fails on every delivery, and ends as a dead letter.</summary>
    public Task FailSomeJobsAsync(CancellationToken token) => WorkAsync(
        order =>
        {
            JsonNode invoice = JsonNode.Parse(InvoiceService.InvoiceFor(order))!;
            long items = (long)invoice["id"]! % 50; // Stands for a field of the order.
            invoice["centsPerItem"] = 1000 / items;
            return invoice.ToJsonString();
        },
        token);

    /// <summary>Bug: PostAsync only buffers an invoice, so its job is accepted before the invoice is stored.</summary>
    public async Task AcceptBeforeStoringAsync(CancellationToken token)
    {
        await using var orders = Subscribe();
        await using var producer = client.CreateProducer<string, string>();
        await orders.ConsumeAsync(
            async (job, cancel) =>
                await producer.PostAsync(Invoices, job.Key, InvoiceService.InvoiceFor(job.Value), cancel),
            token);
    }

    private async Task WorkAsync(Func<string?, string> invoiceFor, CancellationToken token)
    {
        await using var orders = Subscribe();
        await using var producer = client.CreateProducer<string, string>();
        await foreach (var jobs in orders.ReadBatchesAsync(BatchSize, token))
            await Task.WhenAll(jobs.Select(HandleAsync));

        async Task HandleAsync(QueueRecord<string, string> job)
        {
            try
            {
                await producer.SendAsync(Invoices, job.Key, invoiceFor(job.Value), token);
                job.Accept();
            }
            catch (Exception failure) when (failure is not OperationCanceledException)
            {
                Console.Error.WriteLine($"{job.Value} failed: {failure.Message}");
                job.Release();
            }
        }
    }

    private IQueueConsumer<string, string> Subscribe()
    {
        var orders = client.CreateQueueConsumer<string, string>(new() { GroupId = "orders" });
        orders.Subscribe("orders");
        return orders;
    }
}
