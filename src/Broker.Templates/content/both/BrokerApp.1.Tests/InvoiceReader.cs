using Broker.Client;
using Broker.Model;
using BrokerApp._1.Worker;
using Xunit;

namespace BrokerApp._1.Tests;

internal static class InvoiceReader
{
    /// <summary>Waits for the invoices of orders that are numbered from 0, and have two units each.</summary>
    public static async Task ExpectInvoicesAsync(this BrokerClient client, int count, CancellationToken token)
    {
        await using var consumer = client.CreateConsumer<string, InvoiceIssued>(
            values: Serdes.StrictJson(MessageJson.Default.InvoiceIssued));
        int partitions = await consumer.PartitionCountAsync(TopicNames.Invoices, token);
        await consumer.AssignAsync(
            Enumerable.Range(0, partitions).Select(index => new TopicPartition(TopicNames.Invoices, index)), token);

        // Delivery is at least once, so duplicates are allowed.
        var invoices = await consumer.ReadAsync(token).Select(record => record.Value!)
            .Distinct().Take(count).OrderBy(invoice => invoice.Id).ToListAsync(token);
        Assert.Equal(Enumerable.Range(0, count).Select(id => new InvoiceIssued(id, Cents: 500)), invoices);
    }
}
