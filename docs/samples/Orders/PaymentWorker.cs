using Broker.Client;

namespace Orders;

/// <summary>
/// Pays orders as one member of a group. Payments and consumed offsets are committed in one transaction, so the next
/// owner of a partition starts at its first unpaid order. A real bank would need the order id as an idempotency key.
/// </summary>
internal static class PaymentWorker
{
    public const string Group = "payment";

    public static async Task RunAsync(string servers, string name, double rate, CancellationToken token)
    {
        await using var client = BrokerClient.Create(ClientOptions.For(servers) with { ClientId = name });

        // Half a second of work per transaction. A dead worker's transaction blocks readers until it times out.
        await using var orders = client.CreateConsumer<string, Order>(
            new() { GroupId = Group, AutoCommit = false, MaxBatchRecords = (int)Math.Clamp(rate / 2, 1, 500) },
            values: Order.Serde);
        await using var payments = client.CreateProducer<string, Payment>(
            new() { TransactionalId = name, TransactionTimeout = TimeSpan.FromSeconds(3) }, values: Payment.Serde);

        orders.Subscribe(Order.Topic);
        await orders.TransformAsync(payments, PayAsync, token);

        async ValueTask PayAsync(ConsumedRecord<string, Order> order, CancellationToken cancel)
        {
            await Task.Delay(TimeSpan.FromSeconds(1 / rate), cancel); // The call to the bank.
            await payments.PostAsync(Payment.Topic, order.Key, new Payment(order.Value, name), cancel);
        }
    }
}
