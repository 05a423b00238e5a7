using Broker.Client;
using Broker.Client.Hosting;

namespace BrokerApp._1.Worker;

/// <summary>
/// An order is committed once its call returns, so finish all work here, and let exceptions propagate. After a crash,
/// an order can arrive again. Its invoice then has the same id, by which readers recognize the duplicate.
/// </summary>
public sealed class OrderHandler(IBrokerProducer<string, InvoiceIssued> invoices) : IRecordHandler<string, OrderPlaced>
{
    private const long UnitCents = 250;

    public async Task HandleAsync(ConsumedRecord<string, OrderPlaced> record, CancellationToken token)
    {
        if (record.IsTombstone)
            return;
        OrderPlaced order = record.Value;
        if (order.Quantity < 1)
            throw new InvalidDataException($"order {order.Id} has the quantity {order.Quantity}");

        InvoiceIssued invoice = new(order.Id, order.Quantity * UnitCents);
        await invoices.SendAsync(TopicNames.Invoices, $"{invoice.Id}", invoice, token);
    }
}
