using Broker.Client.Aspire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orders;

/// <summary>Follows both topics, and compares the two databases.</summary>
internal static class Audit
{
    public static async Task<int> RunAsync(string folder, int count, CancellationToken token)
    {
        using IHost host = BuildHost(ServiceDefaults.CreateBuilder());
        await host.StartAsync(token);
        Analytics analytics = host.Services.GetRequiredService<Analytics>();
        while (analytics.Paid < count || analytics.Ordered < count)
        {
            if (analytics.Paid > 0)
                Console.WriteLine($"{analytics.Paid} of {count} orders are paid.");
            await Task.Delay(1000, token);
        }

        await host.StopAsync(token);
        return Check(folder, analytics) ? 0 : 1;
    }

    public static IHost BuildHost(HostApplicationBuilder builder)
    {
        builder.Services.AddSingleton<Analytics>();
        builder.AddBrokerClient(ServiceDefaults.Cluster)
            .AddSerde(Order.Serde)
            .AddSerde(Payment.Serde)
            .AddHandler<string, Order, Analytics>(Order.Topic, "analytics")
            .AddHandler<string, Payment, Analytics>(Payment.Topic, "ledger");
        return builder.Build();
    }

    public static bool Check(string folder, Analytics analytics)
    {
        using OrdersDb ordersDb = OrdersDb.InFolder(folder);
        using PaymentsDb paymentsDb = new(folder);
        Order[] orders = [.. ordersDb.Orders];
        Payment[] payments = [.. paymentsDb.Payments];
        int unpaid = orders.Except(payments.Select(payment => new Order(payment.OrderId, payment.Cents))).Count();
        int extra = payments.Length - (orders.Length - unpaid);
        if (unpaid > 0 || extra > 0 || analytics.Ordered != orders.Length || analytics.Paid != orders.Length)
        {
            Console.Error.WriteLine($"FAILED: {unpaid} unpaid orders and {extra} extra payments. "
                + $"Analytics got {analytics.Ordered} orders and {analytics.Paid} payments.");
            return false;
        }

        Console.WriteLine($"\n  ✓ Every order was paid, and none twice: {payments.Sum(p => p.Cents) / 100m:N2} €.");
        Console.WriteLine($"  ✓ Analytics got all {analytics.Ordered:N0} orders too.");
        return true;
    }
}
