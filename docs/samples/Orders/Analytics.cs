using System.Collections.Concurrent;
using Broker.Client;
using Broker.Client.Hosting;

namespace Orders;

/// <summary>Counts orders and payments in groups of its own. Delivery is at least once, so it counts ids.</summary>
internal sealed class Analytics : IRecordHandler<string, Order>, IRecordHandler<string, Payment>
{
    private readonly ConcurrentDictionary<string, Order> _orders = [];
    private readonly ConcurrentDictionary<string, Payment> _payments = [];

    public int Ordered => _orders.Count;

    public int Paid => _payments.Count;

    public Task HandleAsync(ConsumedRecord<string, Order> record, CancellationToken token)
    {
        if (!record.IsTombstone)
            _orders[record.Key] = record.Value;
        return Task.CompletedTask;
    }

    public Task HandleAsync(ConsumedRecord<string, Payment> record, CancellationToken token)
    {
        if (!record.IsTombstone)
            _payments[record.Key] = record.Value;
        return Task.CompletedTask;
    }
}
