using Broker.Client;
using Broker.Client.Aspire;
using Broker.Client.EntityFrameworkCore;
using Broker.Client.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orders;

internal sealed class PaymentsDb(string folder) : DbContext
{
    public DbSet<Payment> Payments => Set<Payment>();

    protected override void OnConfiguring(DbContextOptionsBuilder options) =>
        options.UseSqlite($"Data Source={Path.Combine(folder, "payments.db")}");

    protected override void OnModelCreating(ModelBuilder model) => model.AddInbox().AddOutbox();
}

/// <summary>
/// Pays orders as one member of a group. An order can arrive twice after a crash, and the inbox applies it once. A call
/// to a real bank is outside the transaction, and would need the order id as an idempotency key.
/// </summary>
internal sealed class PaymentWorker(PaymentsDb db, IInbox inbox, IOutbox outbox) : IRecordHandler<string, Order>
{
    public const string Group = "payment";

    public static Task RunAsync(string folder, double rate, CancellationToken token)
    {
        HostApplicationBuilder builder = ServiceDefaults.CreateBuilder();
        builder.Services.AddScoped(_ => new PaymentsDb(folder));
        builder.AddBrokerClient(ServiceDefaults.Cluster)
            .AddSerde(Order.Serde)
            .AddSerde(Payment.Serde)
            .AddInbox<PaymentsDb>()
            .AddOutbox<PaymentsDb>(options => options with { LeaseDuration = TimeSpan.FromSeconds(2) })
            .AddHandler<string, Order, PaymentWorker>(
                Order.Topic, Group, options => options with { RateLimit = rate, MaxConcurrency = 1 });
        return builder.Build().RunAsync(token);
    }

    public Task HandleAsync(ConsumedRecord<string, Order> record, CancellationToken token) =>
        record.Value is { } order
            ? inbox.ApplyOnceAsync(db, Group, record, () => PayAsync(order, token), token)
            : Task.CompletedTask;

    private async Task PayAsync(Order order, CancellationToken token)
    {
        Payment payment = new(Guid.NewGuid(), order.Id, order.Cents);
        await db.Payments.AddAsync(payment, token);
        outbox.Add(db, Payment.Topic, order.Id, payment);
    }
}
