using Broker.Client;
using Broker.Client.EntityFrameworkCore;
using Broker.Client.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Orders;

/// <summary>Takes orders over HTTP, saves them in PostgreSQL, and publishes them.</summary>
internal static class OrderApi
{
    private const string Route = "/orders/{id}";

    /// <summary>The database that the variables of psql select. Npgsql itself reads the user and password.</summary>
    private static string ConnectionString => new NpgsqlConnectionStringBuilder
    {
        Host = Environment.GetEnvironmentVariable("PGHOST") ?? "localhost",
        Port = int.TryParse(Environment.GetEnvironmentVariable("PGPORT"), out int port) ? port : 5432,
        Database = Environment.GetEnvironmentVariable("PGDATABASE"),
    }.ConnectionString;

    public static async Task RunAsync(string url, bool usesOutbox, CancellationToken token)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddDbContext<OrdersDb>(options => options.UseNpgsql(ConnectionString));
        BrokerBuilder broker = builder.Services.AddBroker(builder.Configuration.GetSection("Broker"))
            .AddSerde(Order.Serde);
        if (usesOutbox)
            broker.AddOutbox<OrdersDb>(options => options with { LeaseDuration = TimeSpan.FromSeconds(2) });
        else
            broker.AddProducer<string, Order>();

        await using WebApplication app = builder.Build();
        await using (AsyncServiceScope scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<OrdersDb>().Database.EnsureCreatedAsync(token);
        if (usesOutbox)
            app.MapPost(Route, SaveWithOutboxAsync);
        else
            app.MapPost(Route, SaveThenPublishAsync);

        // A killed process leaves its socket file behind.
        if (BindingAddress.Parse(url) is { IsUnixPipe: true } socket)
            File.Delete(socket.UnixPipePath);
        app.Urls.Add(url);
        await app.RunAsync(token);
    }

    /// <summary>One database transaction saves the order and its record. The relay publishes the record.</summary>
    private static async Task SaveWithOutboxAsync(string id, long cents, OrdersDb db, IOutbox outbox)
    {
        Order order = new(id, cents);
        db.Orders.Add(order);
        outbox.Add(db, Order.Topic, order.Id, order);
        await db.SaveChangesAsync();
    }

    /// <summary>Bug: after a crash between the two writes, the order is saved but never published.</summary>
    private static async Task SaveThenPublishAsync(
        string id, long cents, OrdersDb db, IBrokerProducer<string, Order> producer)
    {
        Order order = new(id, cents);
        db.Orders.Add(order);
        await db.SaveChangesAsync();
        await producer.SendAsync(Order.Topic, order.Id, order);
    }
}
