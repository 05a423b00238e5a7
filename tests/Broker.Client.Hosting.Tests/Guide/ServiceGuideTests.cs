using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.Hosting.Tests.Guide;

[Trait("Tier", "Default")]
public sealed class ServiceGuideTests
{
    [Fact]
    public async Task The_guide_runs()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(1, token);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["BROKER_BOOTSTRAP"] = cluster.BootstrapServers;
        // <snippet>
        builder.Services.AddBroker(builder.Configuration["BROKER_BOOTSTRAP"] ?? "localhost:9092")
            .AddSerde(Serdes.StrictJson<Order>())
            .DeclareTopic("orders").DeclareTopic("invoices")
            .AddProducer<string, Order>()
            .AddHandler<string, Order, Billing>("orders", group: "billing")
            .DeclareQueue("emails")
            .AddQueueHandler<string, Order, Mailer>("emails")
            .DeclareQueue("quotes")
            .AddReplyHandler<Order, long, Quotes>("quotes")
            .AddRequester<Order, long>();
        // </snippet>
        using IHost host = builder.Build();
        await host.StartAsync(token);
        var producer = host.Services.GetRequiredService<IBrokerProducer<string, Order>>();
        var requester = host.Services.GetRequiredService<IBrokerRequester<Order, long>>();

        // <snippet>
        try
        {
            await producer.SendAsync("orders", key: "7", new Order(7), token);
        }
        catch (Exception e) when (BrokerError.Of(e) is { IsRetriable: true, IsOutcomeUnknown: false })
        {
            Console.WriteLine("Nothing was written, so it is safe to try again later.");
        }
        // </snippet>
        // <snippet>
        long cents = await requester.RequestAsync("quotes", new Order(7), TimeSpan.FromSeconds(30), token);
        // </snippet>

        Assert.Equal(900, cents);
        ConsumedRecord invoice = await cluster.WaitForRecordAsync("invoices", _ => true, token);
        Assert.Equal("""{"id":7}"""u8.ToArray(), invoice.Value);
        await producer.SendAsync("emails", key: "7", new Order(7), token);
        await cluster.WaitForEmptyQueueAsync("emails", token);
        await host.StopAsync(token);
    }

    // <snippet>
    public sealed record Order(long Id);

    public sealed class Billing(IBrokerProducer<string, Order> producer) : IRecordHandler<string, Order>
    {
        public Task HandleAsync(ConsumedRecord<string, Order> order, CancellationToken token) =>
            producer.SendAsync("invoices", order.Key, order.Value, token);
    }

    public sealed class Mailer : IQueueHandler<string, Order>
    {
        public Task HandleAsync(QueueRecord<string, Order> job, CancellationToken token) =>
            Console.Out.WriteLineAsync($"Confirming order {job.Value?.Id}");
    }

    public sealed class Quotes : IReplyHandler<Order, long>
    {
        public Task<long> HandleAsync(ConsumedRecord<string, Order> request, CancellationToken token) =>
            Task.FromResult(900L);
    }
    // </snippet>
}
