using Broker.Client.Aspire;
using Broker.Client.EntityFrameworkCore;
using Broker.Client.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orders;

/// <summary>Takes orders. Each is saved and published, or neither, wherever the process is killed.</summary>
internal static class OrderService
{
    public static async Task RunAsync(string folder, int count, CancellationToken token)
    {
        HostApplicationBuilder builder = ServiceDefaults.CreateBuilder();
        builder.Services.AddScoped(_ => OrdersDb.InFolder(folder));
        builder.AddBrokerClient(ServiceDefaults.Cluster)
            .AddSerde(Order.Serde)
            .AddOutbox<OrdersDb>(options => options with { LeaseDuration = TimeSpan.FromSeconds(2) });
        using IHost host = builder.Build();
        await host.StartAsync(token);

        IOutbox outbox = host.Services.GetRequiredService<IOutbox>();
        await using OrdersDb db = OrdersDb.InFolder(folder);
        for (int number = await db.Orders.CountAsync(token) + 1; number <= count; number++)
        {
            Order order = new($"order-{number}", Random.Shared.Next(500, 20_000));
            db.Orders.Add(order);
            outbox.Add(db, Order.Topic, order.Id, order);
            await db.SaveChangesAsync(token);
            db.ChangeTracker.Clear();
        }

        await host.WaitForShutdownAsync(token);
    }
}
